// For the build of addresses.sh. SpareBlocks keeps large blocks for reuse, so AddressSanitizer would accept an access to a block that its buffer has
// released. The linker therefore sends the calls of SpareBlocks.keep here (--wrap), where the block is freed.
#include <stdlib.h>

#define SWIFT __attribute__((swiftcall))
#define KEEP "$s8EtcdBase11SpareBlocksO4keep_8capacityySvSg_SitFZ"

SWIFT void keep(void *memory, long capacity) __asm__("__wrap_" KEEP);

SWIFT void keep(void *memory, long capacity) { free(memory); }
