"""What a peer needs on the machine: programs from Debian's packages, files kept in a cache."""

import hashlib
import os
import pathlib
import shutil
import tempfile

from lib.processes import BenchError, run_to_end

APT_TIMEOUT_SECONDS = 900
FETCH_TIMEOUT_SECONDS = 900

POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>cafmq.bench</groupId>
  <artifactId>peer</artifactId>
  <version>1</version>
  <dependencies>
{dependencies}
  </dependencies>
</project>
"""
DEPENDENCY = ("    <dependency><groupId>{group}</groupId><artifactId>{name}</artifactId>"
              "<version>{version}</version></dependency>")


def cache_directory(name):
    """Where files outlive a run, outside the repository; whoever fills it makes it."""
    root = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return pathlib.Path(root) / "cafmq-bench" / name


def require_programs(package_of_program):
    """Installs the Debian package of each program that is missing; BenchError in one sentence when it cannot."""
    missing = sorted({package for program, package in package_of_program.items() if not shutil.which(program)})
    if not missing:
        return
    by_hand = f"install {' '.join(missing)} by hand and run again"
    prefix = [] if os.geteuid() == 0 else ["sudo", "-n"]
    if not shutil.which("apt-get") or (prefix and not shutil.which("sudo")):
        raise BenchError(f"{', '.join(missing)} is missing and cannot be installed here: {by_hand}")
    apt = [*prefix, "env", "DEBIAN_FRONTEND=noninteractive", "apt-get"]
    try:
        run_to_end([*apt, "update", "-qq"], timeout_seconds=APT_TIMEOUT_SECONDS)
        run_to_end([*apt, "install", "-y", "-qq", "--no-install-recommends", *missing],
                   timeout_seconds=APT_TIMEOUT_SECONDS)
    except BenchError as error:
        raise BenchError(f"apt-get could not install {', '.join(missing)} ({error}): {by_hand}") from error


def require_jars(directory, group, names, version):
    """Installs Java, and fetches Maven artifacts with their dependencies into `directory`/lib, once."""
    require_programs({"java": "default-jdk-headless"})
    if (directory / "complete").exists():
        return
    require_programs({"mvn": "maven"})
    directory.mkdir(parents=True, exist_ok=True)
    pom = directory / "pom.xml"
    pom.write_text(POM.format(dependencies="\n".join(DEPENDENCY.format(group=group, name=name, version=version)
                                                     for name in names)), encoding="utf-8")
    try:
        run_to_end(["mvn", "-B", "-q", "-f", str(pom), "dependency:copy-dependencies", "-DincludeScope=runtime",
                    f"-DoutputDirectory={directory / 'lib'}"], timeout_seconds=FETCH_TIMEOUT_SECONDS)
    except BenchError as error:
        raise BenchError(f"Maven could not fetch {group} {version}: {error}") from error
    (directory / "complete").touch()


def compiled_java(source, jars):
    """The arguments of `java` that run the file `source` with the folder `jars`. Each version of it is compiled once."""
    classes = cache_directory("classes") / hashlib.sha256(source.read_bytes() + bytes(jars)).hexdigest()[:16]
    if not classes.is_dir():
        classes.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=classes.parent) as fresh:
            run_to_end(["javac", "-nowarn", "-proc:none", "-d", f"{fresh}/classes", "-cp", f"{jars}/*", str(source)],
                       timeout_seconds=FETCH_TIMEOUT_SECONDS)
            if not classes.is_dir():  # another benchmark may have been faster
                os.rename(f"{fresh}/classes", classes)
    return ["-cp", f"{classes}:{jars}/*", source.stem]
