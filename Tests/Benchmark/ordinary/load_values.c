// The text from which values are cut that compress as pods do.
//
// Pods that kube-apiserver 1.34 stored with their managed fields shrank with `zstd -1` by 2.3 at 4 kB, 3.2 at 10 kB, 3.8 at 23 kB and 4.8 at
// 43 kB. Phrases that recur by a power law stand for the names of fields, and the random letters between them for what is unique.

#include <math.h>

#include "load.h"

enum { PHRASES = 400, PHRASE_BYTES_MIN = 8, PHRASE_BYTES_MAX = 40, UNIQUE_BYTES_MAX = 3, CHOICES = 4096 };

void write_pod_text(uint8_t *text, size_t count, uint64_t random) {
    static uint8_t phrases[PHRASES][PHRASE_BYTES_MAX];
    static int choices[CHOICES];
    for (int phrase = 0; phrase < PHRASES; phrase++)
        for (int index = 0; index < PHRASE_BYTES_MAX; index++) phrases[phrase][index] = 'a' + draw(&random) % 26;
    for (int index = 0; index < CHOICES; index++) choices[index] = pow(PHRASES, (double)index / CHOICES);
    for (uint8_t *end = text + count - PHRASE_BYTES_MAX - UNIQUE_BYTES_MAX; text < end;) {
        uint64_t bits = draw(&random);
        int phrase = choices[bits % CHOICES];
        memcpy(text, phrases[phrase], PHRASE_BYTES_MAX);
        text += PHRASE_BYTES_MIN + phrase * 7 % (PHRASE_BYTES_MAX - PHRASE_BYTES_MIN + 1);
        for (int left = (bits >> 16) % (UNIQUE_BYTES_MAX + 1); left; left--) *text++ = 'a' + (uint8_t)(bits >> (24 + 8 * left)) % 26;
    }
}
