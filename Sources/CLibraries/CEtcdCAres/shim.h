// The types of the system that ares.h names then belong to CEtcdSystem, whichever module a file imports first.
#include "../CEtcdSystem/shim.h"
#include <netdb.h>

// Later releases have other functions for messages, which Debian 12 lacks.
#define CARES_NO_DEPRECATED
#include <ares.h>
