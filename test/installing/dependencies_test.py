"""What CMake says about dependencies that are missing or have the wrong version."""

from harness.commands import ROOT, run


def configure(folder, files, *options, code):
    """The `files` of a prefix hide those of the system."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text + "\n")
    return run("cmake", "-S", ROOT, "-B", folder / "build", "-GNinja", f"-DCMAKE_PREFIX_PATH={folder}", *options, code=code).stderr


def library(name, module, version):
    return {f"lib/lib{name}.so": "", f"lib/pkgconfig/{module}.pc": f"Version: {version}"}


def test_one_error_lists_all_problems(tmp_path):
    files = library("raft", "raft", "0.11.3") | library("protobuf-lite", "protobuf-lite", "3.12.4")
    files["include/caf/config.hpp"] = "#define CAF_VERSION 1805"
    files |= library("nghttp2", "libnghttp2", "1.52.0") | {"include/nghttp2/nghttp2.h": "// without a limit on stream resets"}
    said = configure(tmp_path, files, "-DCMAKE_DISABLE_FIND_PACKAGE_simdjson=ON", "-DCAFMQ_CHART_JS=/nonexistent", code=1)
    assert said.count("CMake Error") == 1
    for problem in ("CAF 0.18.5 is not supported", "libraft 0.11.3 is not supported", "does not match protobuf-lite 3.12",
                    "simdjson is missing. Install 3.0 or newer (Debian: libsimdjson-dev)", "Chart.js is missing",
                    "nghttp2 1.52.0 is not supported. Install 1.57 or newer"):
        assert problem in said


def test_an_untested_version_gets_a_warning(tmp_path):
    files = library("raft", "raft", "0.22.0") | library("zstd", "libzstd", "1.4.8")
    said = configure(tmp_path, files, "-DCAFMQ_TESTS=OFF", "-DCAFMQ_PROGRAM=OFF", code=0)
    assert "zstd 1.4.8 is untested" in said and "libraft" not in said


def test_the_client_needs_no_library_of_the_servers(tmp_path):
    assert "libraft" not in configure(tmp_path, library("raft", "raft", "0.11.3"), "-DCAFMQ_CLIENT_ONLY=ON", code=0)
