// The types of the system that ares.h names then belong to CEtcdSystem, whichever module a file imports first.
#include "../CEtcdSystem/shim.h"
#include <netdb.h>

// Later releases have other functions for messages, which Debian 12 lacks.
#define CARES_NO_DEPRECATED
#if !__has_include(<ares.h>)
#error "ares.h is missing. On Debian or Ubuntu, run: apt-get install libc-ares-dev"
#endif
#include <ares.h>

/// A macro in the release of Debian 12, and a case of an enumeration in later ones.
static const int ccares_no_data = ARES_ENODATA;
