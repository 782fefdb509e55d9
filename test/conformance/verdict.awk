# awk -f verdict.awk REQUIRED-NAMES RUNNER-OUTPUT: succeeds only if every required test has passed.
FILENAME == ARGV[1] { required[$1] = 1; next }

$1 == "PASS" && $2 in required { print; if (!($2 in result)) result[$2] = "passed" }

# JUnit names a test method(package.Class), and a failure of a whole class package.Class.
$1 == "FAIL" || $1 == "ASSUME" {
  count = split($2, parts, /[.()]/)
  name = parts[count - 1] "." parts[1]
  if ($2 !~ /\(/) { print; failed++ }
  else if (name in required) { print; result[name] = "failed" }
}

$1 == "ERR" { print; failed++ }

{ fflush() }

END {
  for (name in required) {
    if (!(name in result)) print "MISSING " name
    if (result[name] == "passed") passed++
    else failed++
  }
  printf "%d passed, %d failed\n", passed, failed
  exit failed > 0 || passed == 0
}
