import CommandLine
import EtcdBase
import EtcdClientCore
import EtcdWire
import KeyTools

enum AlarmCommand {
    static var command: Command {
        Command(
            "alarm <subcommand>", "Manage alarms; while an alarm is active, the cluster refuses writes",
            children: [
                Command.v3("list", "List the alarms that are raised") { context throws(ExitError) in
                    guard context.arguments.isEmpty else { throw .arguments("alarm list command accepts no arguments") }
                    try print(try context.call { client throws(ClientError) in try client.alarmList() }, context.output)
                }.countingItsArguments,
                Command.v3(
                    "disarm", "Clear all alarms",
                    text: """
                        Fix the cause first, or the alarm is raised again.
                        For NOSPACE, compact, defragment, free disk space or raise the quota. For CORRUPT, replace the member whose data
                        differs.
                        """
                ) { context throws(ExitError) in
                    guard context.arguments.isEmpty else { throw .arguments("alarm disarm command accepts no arguments") }
                    try disarm(context)
                }.countingItsArguments,
            ])
    }

    /// Disarms one alarm after the other, because a request names one alarm of one member.
    private static func disarm(_ context: CommandContext) throws(ExitError) {
        let active = try context.call { client throws(ClientError) in try client.alarmList() }
        var disarmed = Etcdserverpb.AlarmResponse()
        for alarm in active.alarms {
            disarmed.alarms += try context.call { client throws(ClientError) in try client.alarmDisarm(alarm.memberID, alarm.alarm) }.alarms
        }
        try print(disarmed, context.output)
    }

    private static func print(_ response: Etcdserverpb.AlarmResponse, _ output: Output) throws(ExitError) {
        try output.print(
            response, simple: { Array(response.alarms.map { text($0) + "\n" }.joined().utf8) },
            fields: {
                Output.fields(response.header)
                    + response.alarms.map { "\"MemberID\" : \($0.memberID)\n\"AlarmType\" : \($0.alarm.description)\n" }.joined(separator: "\n")
                    + (response.alarms.isEmpty ? "" : "\n")
            })
    }

    private static func text(_ alarm: Etcdserverpb.AlarmMember) -> String {
        let text = (alarm.memberID == 0 ? "" : "memberID:\(alarm.memberID) ") + (alarm.alarm == .none ? "" : "alarm:\(alarm.alarm.description) ")
        return OutputVersion.current >= .v37 ? String(text.dropLast()) : text
    }
}
