"""The flows of Python programs that use `aetcd`, as a program of its own: host, port, and optionally a user's name and password."""

import asyncio
import sys

import aetcd

host, port, *user = sys.argv[1:]


def client():
    return aetcd.Client(host=host, port=int(port), timeout=30, **dict(zip(("username", "password"), user)))


async def keys(etcd):
    await etcd.put(b"app/a", b"1")
    await etcd.put(b"app/b", b"\0\xff")
    assert (await etcd.get(b"app/a")).value == b"1"
    assert await etcd.get(b"app/none") is None
    assert [pair.key for pair in await etcd.get_prefix(b"app/")] == [b"app/a", b"app/b"]
    assert await etcd.replace(b"app/a", b"1", b"2") and not await etcd.replace(b"app/a", b"1", b"3")
    assert (await etcd.delete_prefix(b"app/")).deleted == 2
    done, _ = await etcd.transaction(
        compare=[etcd.transactions.create(b"t") == 0], success=[etcd.transactions.put(b"t", b"x")], failure=[etcd.transactions.get(b"t")])
    assert done


async def leases(etcd):
    lease = await etcd.lease(60)
    await etcd.put(b"short", b"lived", lease=lease)
    assert await lease.granted_ttl() == 60 and await lease.keys() == [b"short"]
    await lease.refresh()
    await lease.revoke()
    assert await etcd.get(b"short") is None


async def watches(etcd):
    watch = await etcd.watch_prefix(b"w/")
    for number in range(50):
        await etcd.put(b"w/%03d" % number, b"v")
    await etcd.delete(b"w/000")
    seen = []
    async for event in watch:
        seen.append((event.kind, event.kv.key))
        if len(seen) == 51:
            break
    await watch.cancel()
    assert [key for _, key in seen] == [b"w/%03d" % number for number in range(50)] + [b"w/000"]
    assert seen[-1][0] == aetcd.EventKind.DELETE


async def locks(etcd):
    async with client() as other:
        first, second = etcd.lock(b"job", ttl=30), other.lock(b"job", ttl=30)
        assert await first.acquire(timeout=30) and not await second.acquire(timeout=1)
        waiter = asyncio.ensure_future(second.acquire(timeout=60))
        await asyncio.sleep(0.2)
        assert not waiter.done()
        assert await first.release()
        assert await waiter and await second.is_acquired() and await second.release()


async def main():
    async with client() as etcd:
        await keys(etcd)
        await leases(etcd)
        await watches(etcd)
        await locks(etcd)
        assert (await etcd.status()).leader is not None


asyncio.run(main())
print("done")
