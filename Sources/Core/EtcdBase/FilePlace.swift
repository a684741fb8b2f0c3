import CEtcdSystem

/// Where an open file is, compared with the path under which the next process would look for it.
package enum FilePlace: Sendable, Equatable {
    case atItsPath
    /// The path leads to another file.
    case replaced
    case missing
    /// The path cannot be inspected at the moment.
    case unknown

    package init(of descriptor: Int32, path: String) {
        var (open, named) = (stat(), stat())
        guard unsafe stat(path, &named) == 0 else {
            self = [ENOENT, ENOTDIR, ESTALE].contains(csystem_errno()) ? .missing : .unknown
            return
        }
        guard unsafe fstat(descriptor, &open) == 0 else {
            self = csystem_errno() == ESTALE ? .replaced : .unknown
            return
        }
        self = open.st_dev == named.st_dev && open.st_ino == named.st_ino ? .atItsPath : .replaced
    }
}
