"""Texts for the tests of programs that write YAML."""

# Without quotes, some reader of YAML 1.1 or 1.2 takes each of these for another type than a string.
LOOKALIKES = [
    "0x1f9090aae28b8a3dceadf281b0f12828e676c3ab", "-0x" + "F" * 20, "0b" + "1" * 70, "0o" + "7" * 30, "0b-1", "0x_", "9" * 100, "123e45678",
    "1e3", "e5", "80,443", "1,000.5", "._", ".", "+.INF", "-.NaN", "190:20:30.15", "=", "<<", ":name", "::1", "oN",
    "2026-12-21 10:00:00 +02:00", "2026-12-21  10:00:00 Z", "2026-1-5t1:00:00.5 -5", "2026-12-21T10:00:00,5Z", "-2026-12-21 10:00:00",
]
# Readers take these for strings.
PLAIN = ["10.0.0.1", "10.0.0.1:80", "1.2.3", "512Mi", "30s", "0xZZ", "1f90", "e", "east", "2026-12-21-backup", "--flag", "a:b"]
