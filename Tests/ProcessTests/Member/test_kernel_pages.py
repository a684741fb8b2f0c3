"""Kernels for ARM and POWER can have pages of 16 or 64 KiB. The database's pages do not depend on that."""

import shutil
import subprocess

import pytest

from etcdtest.rpc import Client

# Stands in for such a kernel, as far as programs ask for the size.
SOURCE = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <unistd.h>
long sysconf(int name) {
    if (name == _SC_PAGESIZE) return 65536;
    return ((long (*)(int))dlsym(RTLD_NEXT, "sysconf"))(name);
}
"""


def test_a_member_starts_again_on_a_kernel_with_large_pages(stopped):
    compiler = shutil.which("clang") or shutil.which("cc")
    if not compiler:
        pytest.skip("no C compiler here")
    library = stopped.directory / "pages.so"
    subprocess.run([compiler, "-shared", "-fPIC", "-x", "c", "-", "-o", str(library), "-ldl"], input=SOURCE, text=True, check=True)
    stopped.environment["LD_PRELOAD"] = str(library)
    for number in range(3):
        client = Client(stopped.start().address)
        assert client.call("Range", key=b"key", range_end=b"kez").count == number
        client.call("Put", key=b"key%d" % number, value=b"v" * 5000)
        client.call("Defragment")
        client.close()
        stopped.stop()
        assert "the database is lost" not in stopped.log()
        database = (stopped.data / "member/snap/lmdb").read_bytes()
        # Where the first page has their size.
        assert int.from_bytes(database[40:44], "little") == 4096
