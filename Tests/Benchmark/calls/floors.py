"""Prints the CPU time of the work that no server can avoid, for the rows of the fourth table that have large values. Medians of three rounds."""

import hashlib
import os
import socket
import statistics
import tempfile
import threading
import time

STORE = b"v" * 100_000_000
VALUE_BYTES = 500_000


def discard(connection):
    room = bytearray(1 << 20)
    while connection.recv_into(room):
        pass


def write(file, count):
    file.write(memoryview(STORE)[:count])
    os.fdatasync(file)


def sorted_range(file, connection):
    connection.sendall(memoryview(STORE)[:8000 * 5000])


def hash_kv(file, connection):
    assert STORE.find(b"x") < 0


def restore(file, connection):
    hashlib.sha256(STORE).digest()
    write(file, len(STORE))


def v2_set(file, connection):
    write(file, VALUE_BYTES)
    connection.sendall(memoryview(STORE)[:VALUE_BYTES])


FLOORS = {
    "a sorted range: sends 40 MB": sorted_range, "HashKV: reads 100 MB of memory": hash_kv,
    "snapshot restore: SHA-256 of 100 MB, which it writes and syncs": restore, "a v2 set: writes, syncs and sends 500 kB": v2_set}


def cpu_seconds(work, connection):
    with tempfile.TemporaryFile(buffering=0) as file:
        before = time.thread_time()
        work(file, connection)
        return time.thread_time() - before


def main():
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()) as connection:
        threading.Thread(target=discard, args=[listener.accept()[0]]).start()
        for title, work in FLOORS.items():
            print(f"{statistics.median(cpu_seconds(work, connection) for _ in range(3)) * 1e6:9,.0f} µs  {title}")


if __name__ == "__main__":
    main()
