"""The bad day: the whole suite runs at once, two things go wrong together, and the rules have to hold (CONTRIBUTING.md)."""
