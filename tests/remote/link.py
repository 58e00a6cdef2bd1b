"""The network between the laptop and the box: a TCP proxy that fails on request."""

import asyncio
import socket
import struct
import threading
import time
from contextlib import suppress

UP, DOWN = "up", "down"


class Link:
    """Forwards the connections of `listener` to `target`. Data goes UP to the box, and DOWN to the laptop."""

    def __init__(self, listener, target):
        self.listener, self.target = listener, target
        self.delay = 0.0
        self.bytes = {UP: 0, DOWN: 0}
        self.accepted = 0
        self.faults = 0
        self.connections = set()
        self.stale = set()
        self.is_silent = False
        self.trap = None
        self.loop = asyncio.new_event_loop()
        listener.setblocking(False)
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        self.restore()

    def restore(self):
        """Ends all faults. Connections that were black-holed continue, unless they are stale."""
        self._call(self._restore)

    def reset(self):
        """Resets the open connections. New ones work."""
        self._call(self._reset)

    def cut(self):
        """Resets the open connections, and refuses new ones."""
        self._call(self._cut)

    def black_hole(self):
        """Delivers nothing, and reports that to neither end."""
        self.is_silent = True

    def go_stale(self):
        """Black-holes the open connections for good, as when a laptop wakes up in another network."""
        self._call(lambda: self.stale.update(self.connections))

    def cut_after(self, count, direction, *, returns=False, repeats=False):
        """Cuts after `count` more bytes. If the link `returns`, new connections work at once."""
        end = self.bytes[direction] + count

        def trap(way, size):
            nonlocal end
            allowed = end - self.bytes[way]
            if way != direction or size <= allowed:
                return None
            end += count
            self.trap = trap if repeats else None
            return allowed, self._reset if returns else self._cut

        self.trap = trap

    def cut_when(self, condition, *, returns=False):
        """Cuts instead of delivering what the box sends once `condition` holds, so no answer reports it."""

        def trap(way, _):
            if way != DOWN or not condition():
                return None
            self.trap = None
            return 0, self._reset if returns else self._cut

        self.trap = trap

    def _call(self, function):
        async def call():
            function()

        asyncio.run_coroutine_threadsafe(call(), self.loop).result()

    def _restore(self):
        self.is_silent, self.trap = False, None
        self.listener.listen()
        self.loop.add_reader(self.listener, self._accept)

    def _reset(self):
        for connection in self.connections:
            connection.cancel()
        self.faults += 1

    def _cut(self):
        self.loop.remove_reader(self.listener)
        # Unlike closing, this keeps the socket, which belongs to the laptop's network namespace.
        with suppress(OSError):
            self.listener.shutdown(socket.SHUT_RD)
        self._reset()

    def _accept(self):
        with suppress(OSError):
            connection = self.loop.create_task(self._serve(self.listener.accept()[0]))
            self.connections.add(connection)
            connection.add_done_callback(self.connections.discard)
            self.accepted += 1

    async def _serve(self, laptop):
        connection = asyncio.current_task()
        with laptop, socket.create_connection(self.target) as box:
            for end in laptop, box:
                end.setblocking(False)
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            steps = []
            for way, source, sink in (UP, laptop, box), (DOWN, box, laptop):
                queue = asyncio.Queue(64)
                steps += [self._receive(source, queue), self._send(connection, way, queue, sink)]
            steps = [self.loop.create_task(step) for step in steps]
            try:
                await asyncio.gather(*steps)
            except (OSError, asyncio.CancelledError):
                for end in laptop, box:
                    end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                for step in steps:
                    step.cancel()
                await asyncio.wait(steps)

    async def _receive(self, source, queue):
        data = True
        while data:
            try:
                data = await self.loop.sock_recv(source, 1 << 16)
            except OSError:
                # The other end must not learn of this through a black hole, so it waits in the queue too.
                data = b""
            await queue.put((time.monotonic() + self.delay, data))

    async def _send(self, connection, way, queue, sink):
        while True:
            due, data = await queue.get()
            await asyncio.sleep(due - time.monotonic())
            while self.is_silent or connection in self.stale:
                await asyncio.sleep(0.05)
            if not data:
                return sink.shutdown(socket.SHUT_WR)
            allowed, fault = (self.trap and self.trap(way, len(data))) or (len(data), None)
            self.bytes[way] += allowed
            await self.loop.sock_sendall(sink, data[:allowed])
            if fault:
                fault()
                # Nothing more may pass until the cancellation arrives.
                await self.loop.create_future()
