/// The body of a member's answer to `/health`, such as `{"health":"false","reason":"ALARM NOSPACE"}`. Upstream etcd answers in the same form.
package struct HealthAnswer {
    /// The name of the alarm that fails the check. Nil if the check passes, or fails for another reason.
    package let alarm: String?

    package init(_ body: String) {
        let reason: Substring? = body.split(separator: "\"").first { $0.hasPrefix(Self.alarmPrefix) }
        alarm = reason.map { String($0.dropFirst(Self.alarmPrefix.count).prefix(while: \.isLetter)) }
    }

    private static let alarmPrefix: String = "ALARM "
}
