# Prints `make help` from the comments of the Makefile. With the variable `wanted`, it prints the details of that target.

BEGIN {
    if (wanted == "") print "Usage: make TARGET. `make help-TARGET` shows the details and variables of a target."
}

/^##@ / && wanted == "" { print "\n" substr($0, 5) }

/^[a-z0-9-]+:.*## / {
    target = substr($0, 1, index($0, ":") - 1)
    summary = substr($0, index($0, "## ") + 3)
    if (wanted == "") printf "  %-18s %s\n", target, summary
    if (wanted == target) {
        printf "make %s: %s\n%s", target, summary, comment
        is_found = 1
    }
}

# The comment lines directly above the next line.
{ comment = /^# / ? comment "  " substr($0, 3) "\n" : "" }

END {
    if (wanted != "" && !is_found) {
        print "There is no help for the target \"" wanted "\": `make help` lists the targets." > "/dev/stderr"
        exit 1
    }
}
