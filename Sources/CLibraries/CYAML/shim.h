#if !__has_include(<yaml.h>)
#error "yaml.h is missing. On Debian or Ubuntu, run: apt-get install libyaml-dev"
#endif
#include <yaml.h>
