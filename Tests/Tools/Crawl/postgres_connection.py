"""As much of PostgreSQL's protocol, version 3, as the crawl needs. So the measurement needs no package for it."""

import socket
import struct

from measurement import PATIENCE_SECONDS, Failure

USER = "bench"
VERSION = 3 << 16
# The types of the client's messages. The first message has none.
STARTUP, QUERY, BIND, EXECUTE, SYNC, COPY_DATA, COPY_DONE = b"", b"Q", b"B", b"E", b"S", b"d", b"c"
# Those of the server's messages that matter here.
DATA_ROW, ERROR, READY = b"D", b"E", b"Z"


def string(text: str) -> bytes:
    return text.encode() + b"\0"


def int16(number: int) -> bytes:
    return struct.pack("!h", number)


def int32(number: int) -> bytes:
    return struct.pack("!i", number)


class Connection:
    """A result must have one column, without nulls. It is returned as a text for each row."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.exchange((STARTUP, int32(VERSION) + b"".join(map(string, ["user", USER, "database", "postgres", ""]))))

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def query(self, sql: str) -> list[str]:
        return self.exchange((QUERY, string(sql)))

    def copy(self, table: str, rows: str) -> None:
        self.exchange((QUERY, string(f"COPY {table} FROM STDIN CSV")), (COPY_DATA, rows.encode()), (COPY_DONE, b""))

    def execute(self, statement: str, *arguments: object) -> list[str]:
        """Runs a prepared statement in a transaction of its own."""
        unnamed_portal, all_as_text, all_rows = string(""), int16(0), int32(0)
        texts = [str(argument).encode() for argument in arguments]
        values = int16(len(texts)) + b"".join(int32(len(text)) + text for text in texts)
        binding = unnamed_portal + string(statement) + all_as_text + values + all_as_text
        return self.exchange((BIND, binding), (EXECUTE, unnamed_portal + all_rows), (SYNC, b""))

    def exchange(self, *messages: tuple[bytes, bytes]) -> list[str]:
        # The length of a message includes its own four bytes.
        self.socket.sendall(b"".join(kind + int32(4 + len(body)) + body for kind, body in messages))
        rows = []
        while True:
            kind, length = struct.unpack("!ci", self.read(5))
            body = self.read(length - 4)
            if kind == READY:
                return rows
            if kind == ERROR:
                # Each field begins with a letter for its meaning.
                raise Failure(next(field[1:] for field in body.decode().split("\0") if field.startswith("M")))
            if kind == DATA_ROW:
                # The value follows the number of columns and its own length.
                rows.append(body[2 + 4 :].decode())

    def read(self, count: int) -> bytes:
        data = self.input.read(count)
        if len(data) < count:
            raise Failure("the server has closed the connection")
        return data
