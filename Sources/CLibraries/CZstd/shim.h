#if !__has_include(<zstd.h>)
#error "zstd.h is missing. On Debian or Ubuntu, run: apt-get install libzstd-dev"
#endif
#include <zstd.h>
#include <zstd_errors.h>
