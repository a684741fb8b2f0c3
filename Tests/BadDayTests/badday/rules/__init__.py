"""One module for each rule that judges the world as it is now, by what the day has done to each machine."""
