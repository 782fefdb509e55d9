#!/usr/bin/env bash
# Installs what is missing, builds, and runs all suites in parallel. Arguments go to ctest, for example: ./test.sh -R simulation
set -euo pipefail
cd "$(dirname "$0")"
source .ci/setup

install "${build_packages[@]}"
build build -- all
exec ctest --test-dir build --parallel "$(compile_jobs)" --output-on-failure "$@"
