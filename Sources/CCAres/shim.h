// Later releases have other functions for messages, which Debian 12 lacks.
#define CARES_NO_DEPRECATED
#include <ares.h>
