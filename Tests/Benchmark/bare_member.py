"""A member that does nothing else for a put: it passes the request on to its followers, syncs, and answers when one of them has answered too.

    bare_member.py FILE polls|sleeps CLIENT [FOLLOWER…]

CLIENT and FOLLOWER are descriptors of connected sockets. A follower is the same program without followers. `limits.py` starts them.
"""

import os
import select
import sys

BLOCK = b"x" * 4096


def readable(ends: list[int], polls: bool) -> list[int]:
    while not (ready := select.select(ends, [], [], 0 if polls else None)[0]):
        os.sched_yield()
    return ready


def answer_bytes(follower: int) -> int:
    if not (answers := os.read(follower, 4096)):
        raise ConnectionError("a follower has ended")
    return len(answers)


def serve(file: int, polls: bool, client: int, followers: list[int]) -> None:
    unanswered = dict.fromkeys(followers, 0)
    while readable([client], polls) and (request := os.read(client, 4096)):
        for end in followers:
            unanswered[end] += os.write(end, request)
        os.pwrite(file, BLOCK, 0)
        os.fdatasync(file)
        while followers and all(unanswered.values()):
            for end in readable(followers, polls):
                unanswered[end] -= answer_bytes(end)
        os.write(client, request)
    # A socket that is closed with unread bytes would give its follower an error.
    for end, count in unanswered.items():
        while count:
            count -= answer_bytes(end)


if __name__ == "__main__":
    path, manner, own, *others = sys.argv[1:]
    serve(os.open(path, os.O_RDWR), manner == "polls", int(own), [int(end) for end in others])
