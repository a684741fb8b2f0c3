#pragma once

/// A file of the folder `Web`. All are text, and end with a zero byte that is no part of them.
struct console_file {
    const char *_Nonnull path;
    const unsigned char *_Nonnull text;
};

int console_file_count(void);
struct console_file console_file_at(int index);
