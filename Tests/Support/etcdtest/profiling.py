"""With PROFILED=1, our members are profiled all the time, so that the signals of profiles interrupt their system calls."""

import contextlib
import http.client
import subprocess
import threading
import time


def keep_profiling(process: subprocess.Popen, address: str) -> None:
    def request_until_exit(page: str) -> None:
        while process.poll() is None:
            with contextlib.closing(http.client.HTTPConnection(address)) as connection, contextlib.suppress(OSError, http.client.HTTPException):
                connection.request("GET", f"/debug/pprof/{page}")
                connection.getresponse().read()
            time.sleep(0.05)

    for page in ("profile?seconds=300", "goroutine"):
        threading.Thread(target=request_until_exit, args=(page,), daemon=True).start()
