"""Apache RocketMQ's clients and servers. Each is downloaded once, into the folder that CACHE names."""

import hashlib
import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from harness.commands import ROOT, run

CACHE = Path(os.environ.get("CACHE", Path.home() / ".cache/cafmq-clients")).absolute()
JAVA = ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]  # these options shorten the start
DOWNLOAD_SECONDS = 1800


def cached(folder: Path, download: Callable[[Path], object]) -> Path:
    """An interrupted download leaves no folder."""
    if not folder.is_dir():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as partial:
            download(Path(partial, "files"))
            if not folder.is_dir():  # another test may have been faster
                Path(partial, "files").rename(folder)
    return folder


def _maven(to: Path, *words: object) -> None:
    run("mvn", "-q", "-B", *words, f"-DoutputDirectory={to}", seconds=DOWNLOAD_SECONDS)


def project_jars(name: str, pom: Path, *options: str) -> Path:
    """The folder with the dependencies of a Maven project."""
    return cached(CACHE / name / "lib", lambda to: _maven(to, "-f", pom, *options, "dependency:copy-dependencies"))


def dependency_jars(group: str, version: str, *artifacts: str) -> Path:
    """The folder with these artifacts, and all that they need to run."""
    needs = "".join(f"<dependency><groupId>{group}</groupId><artifactId>{one}</artifactId><version>{version}</version></dependency>"
                    for one in artifacts)
    with tempfile.TemporaryDirectory() as folder:
        pom = Path(folder, "pom.xml")
        pom.write_text("<project><modelVersion>4.0.0</modelVersion><groupId>cafmq</groupId><artifactId>jars</artifactId>"
                       f"<version>1</version><dependencies>{needs}</dependencies></project>")
        return project_jars(f"{'+'.join(artifacts)}-{version}", pom, "-DincludeScope=runtime")


def artifact_jars(name: str, *artifacts: str) -> Path:
    """The folder with these artifacts, without their dependencies."""
    for artifact in artifacts:
        if not (CACHE / name / f"{'-'.join(artifact.split(':')[1:])}.jar").exists():
            _maven(CACHE / name, "dependency:copy", f"-Dartifact={artifact}")
    return CACHE / name


def remoting_jars(version: str = "5.5.1") -> Path:
    """The remoting client and mqadmin."""
    return project_jars(f"java-{version}", ROOT / "test/clients/java/pom.xml", f"-Drocketmq={version}")


def grpc_jars() -> Path:
    return artifact_jars("grpc/sdk", "org.apache.rocketmq:rocketmq-client-java:5.2.2", "org.slf4j:slf4j-api:2.0.3")


def apache_jars(role: str = "broker") -> Path:
    """Apache's servers. ROCKETMQ_LIB names other jars."""
    name, pom = ("apache-proxy", "test/differential/proxy.xml") if role == "proxy" else ("apache", "test/clients/java/broker.xml")
    return Path(os.environ.get("ROCKETMQ_LIB") or project_jars(f"{name}-5.5.1", ROOT / pom)).absolute()


def python_packages(name: str, *requirements: str) -> Path:
    """A folder for PYTHONPATH."""
    return cached(CACHE / f"{name}-{sys.implementation.cache_tag}",
                  lambda to: run(sys.executable, "-m", "pip", "install", "-q", "--target", to, *requirements, seconds=DOWNLOAD_SECONDS))


def go_install(folder: Path, module: str) -> Path:
    """Builds the program of PATH@VERSION into `folder`, which must not exist."""
    return cached(folder, lambda to: run("go", "install", module, env=os.environ | {"GOBIN": str(to)}, seconds=DOWNLOAD_SECONDS))


def grpc_python() -> Path:
    return python_packages("grpc/python", "rocketmq-python-client==5.1.2")


def grpc_node() -> Path:
    """A folder for NODE_PATH."""
    return cached(CACHE / "grpc/node", lambda to: run("npm", "install", "--silent", "--prefix", to, "rocketmq-client-nodejs@1.0.8",
                                                      seconds=DOWNLOAD_SECONDS)) / "node_modules"


def compile_java(folder: Path, jars: Path, *sources: Path) -> list[str]:
    """Returns the options of `java` that find the classes. The classes and the client's logs go to `folder`."""
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder) as fresh:  # another suite may be loading the classes
        run("javac", "-J-XX:TieredStopAtLevel=1", "-nowarn", "-proc:none", "-d", fresh, "-cp", f"{jars}/*", *sources)
        for file in list(Path(fresh).rglob("*.class")):
            target = folder / "classes" / file.relative_to(fresh)
            target.parent.mkdir(parents=True, exist_ok=True)
            file.replace(target)
    return [f"-Duser.home={folder}", "-cp", f"{folder}/classes:{jars}/*"]


def compiled_java(source: Path, jars: Path) -> list[str]:
    """The arguments of `java` that run a program: one file, and the neighbours that it instantiates. Each version is compiled once."""
    sources = [source, *(one for one in sorted(source.parent.glob("*.java")) if one != source and f"new {one.stem}(" in source.read_text())]
    digest = hashlib.sha256(b"".join(one.read_bytes() for one in sources) + bytes(jars)).hexdigest()[:16]
    folder = cached(CACHE / "classes" / digest, lambda to: compile_java(to, jars, *sources))
    return ["-cp", f"{folder}/classes:{jars}/*", source.stem]
