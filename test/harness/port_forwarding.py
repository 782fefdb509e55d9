"""Runs a client in a network namespace whose only open port is forwarded, as by NAT or a TCP load balancer."""

import contextlib
import itertools
import os
import socket
import subprocess
import sys
import threading

PORT = 7_000
ADDRESS = f"127.0.0.1:{PORT}"


def relay(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def balance(channel: socket.socket, ports: list[int]) -> None:
    """Gives each connection to the next port that accepts it."""
    turns = itertools.cycle(ports)
    for descriptor in socket.recv_fds(channel, 1, 1)[1]:
        with socket.socket(fileno=descriptor) as listener:
            while True:
                client = listener.accept()[0]
                for port in itertools.islice(turns, len(ports)):
                    with contextlib.suppress(ConnectionRefusedError):
                        server = socket.create_connection(("127.0.0.1", port))
                        for source, target in ((client, server), (server, client)):
                            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                            threading.Thread(target=relay, args=(source, target), daemon=True).start()
                        break
                else:
                    client.close()


def isolated(command: list[str], ports: list[int]) -> subprocess.Popen[str]:
    """The command reaches only ADDRESS, which leads to `ports` on this namespace's loopback. Its input and output are pipes."""
    outside, inside = socket.socketpair()
    threading.Thread(target=balance, args=(outside, ports), daemon=True).start()
    with inside:
        return subprocess.Popen(["unshare", "--map-root-user", "--net", sys.executable, __file__, str(inside.fileno()), *command],
                                pass_fds=[inside.fileno()], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def main() -> None:
    """In the new namespace: hands the listening socket out, and becomes the command."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with socket.socket(fileno=int(sys.argv[1])) as channel, socket.create_server(("127.0.0.1", PORT)) as listener:
        socket.send_fds(channel, [b"."], [listener.fileno()])
    os.execvp(sys.argv[2], sys.argv[2:])


if __name__ == "__main__":
    main()
