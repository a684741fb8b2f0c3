import CEtcdSystem

/// The terminal from which this process was started, if there is one.
///
/// A hang-up means two things: that the terminal is gone, or that somebody wants the settings read again.
package struct ControllingTerminal: Sendable {
    private let wasThere: Bool

    /// To be made at start. Who starts a program with `nohup` does not want it to end with the terminal.
    package init() { wasThere = csystem_ignores_hangups() == 0 && ControllingTerminal.exists }

    private static var exists: Bool {
        let descriptor = unsafe csystem_open_for_reading("/dev/tty")
        guard descriptor >= 0 else { return false }
        close(descriptor)
        return true
    }

    package var isGone: Bool { wasThere && !ControllingTerminal.exists }
}
