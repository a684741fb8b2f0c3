"""One module for each of the five rules. Each judges the world as it is now, by what the day has done to each machine."""
