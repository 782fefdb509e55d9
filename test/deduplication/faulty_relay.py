"""A TCP load balancer on loopback that can withhold the responses of its servers, and then deliver or lose them."""

import contextlib
import itertools
import socket
import threading

from harness.ports import LOOPBACK


class FaultyRelay(contextlib.AbstractContextManager):
    """New connections go to one server, until `lose_responses` changes to the next. Requests always pass."""

    def __init__(self):
        self._listener = socket.create_server((LOOPBACK, 0))
        self.address = f"{LOOPBACK}:{self._listener.getsockname()[1]}"
        self.withheld_bytes = 0
        self._passes = threading.Event()
        self._passes.set()
        self._lock = threading.Lock()
        self._sockets = set()

    def serve(self, ports):
        self._ports = itertools.cycle(ports)
        self._port = next(self._ports)
        threading.Thread(target=self._accept, daemon=True).start()

    def withhold_responses(self):
        self._passes.clear()

    def deliver_responses(self):
        self._passes.set()

    def lose_responses(self):
        """Closes all connections."""
        with self._lock:
            self._port = next(self._ports)
            for one in self._sockets:
                with contextlib.suppress(OSError):
                    one.shutdown(socket.SHUT_RDWR)
        self._passes.set()

    def __exit__(self, *_):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self._passes.set()

    def _accept(self):
        with contextlib.suppress(OSError):  # the listener is closed
            while True:
                threading.Thread(target=self._connect, args=[self._listener.accept()[0]], daemon=True).start()

    def _connect(self, client):
        with client, contextlib.suppress(ConnectionRefusedError), socket.create_connection((LOOPBACK, self._port)) as server:
            with self._lock:
                self._sockets |= {client, server}
            requests = threading.Thread(target=self._copy, args=[client, server, False], daemon=True)
            requests.start()
            self._copy(server, client, True)
            requests.join()
            with self._lock:
                self._sockets -= {client, server}

    def _copy(self, source, target, is_response):
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                if is_response and not self._passes.is_set():
                    with self._lock:
                        self.withheld_bytes += len(data)
                    self._passes.wait()
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
