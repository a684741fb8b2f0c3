import EtcdBase

/// The text of a log line, as zap writes it for etcd 3.6.
package enum LogFormat: String, Sendable {
    /// {"level":"info","ts":"2026-11-21T09:12:00.123456Z","caller":"Member/Start.swift:12","msg":"...","key":"value"}
    case json
    /// The same parts separated by tabs, the fields as one JSON object at the end.
    case console

    /// Appends the line and its end. `microseconds` is the time since 1970 in UTC.
    package func append(_ line: LogLine, microseconds: Int64, to out: inout ByteBuffer) {
        switch self {
        case .json:
            out.append(#"{"level":""#)
            out.append(line.level.name)
            out.append(#"","ts":""#)
            LogFormat.appendTime(microseconds, to: &out)
            out.append(#"","caller":""#)
            out.append("\(line.file):\(line.line)")
            out.append(#"","msg":"#)
            out.append(jsonString: line.message)
            for (key, value) in line.fields {
                out.append(",")
                out.append(jsonString: key)
                out.append(":")
                LogFormat.append(value, to: &out)
            }
            out.append("}\n")
        case .console:
            LogFormat.appendTime(microseconds, to: &out)
            out.append("\t\(line.level.name)\t\(line.file):\(line.line)\t")
            // Control characters are replaced, so that a message stays on one line.
            for byte in line.message.utf8 { out.append(byte < 0x20 ? UInt8(ascii: " ") : byte) }
            for (index, field) in line.fields.enumerated() {
                out.append(index == 0 ? "\t{" : ", ")
                out.append(jsonString: field.key)
                out.append(": ")
                LogFormat.append(field.value, to: &out)
            }
            out.append(line.fields.isEmpty ? "\n" : "}\n")
        }
    }

    private static func append(_ value: LogValue, to out: inout ByteBuffer) {
        switch value {
        case .string(let text): out.append(jsonString: PasswordMask.apply(to: text))
        case .int(let number): out.append(String(number))
        case .uint(let number): out.append(String(number))
        case .double(let number): number.isFinite ? out.append("\(number)") : out.append(jsonString: "\(number)")
        case .bool(let value): out.append(value ? "true" : "false")
        case .interval(let interval): out.append(jsonString: interval.text)
        case .strings(let texts):
            out.append("[")
            for (index, text) in texts.enumerated() {
                if index > 0 { out.append(",") }
                out.append(jsonString: PasswordMask.apply(to: text))
            }
            out.append("]")
        }
    }

    /// A time in microseconds since 1970, as in log lines.
    package static func time(_ microseconds: Int64) -> String {
        var out = ByteBuffer(capacity: 32)
        appendTime(microseconds, to: &out)
        return String(decoding: out.span.array, as: UTF8.self)
    }

    private static func appendTime(_ microseconds: Int64, to out: inout ByteBuffer) {
        unsafe out.appendUninitialized(WallTime.microsecondsTextBytes) { room in
            var text = unsafe room.bindMemory(to: UInt8.self).mutableSpan
            WallTime.write(microseconds: microseconds, to: &text)
            return WallTime.microsecondsTextBytes
        }
    }
}

/// One log message.
package struct LogLine: Sendable {
    package var level: LogLevel
    package var message: String
    package var fields: KeyValuePairs<String, LogValue>
    /// Module and file, as in #fileID.
    package var file: String
    package var line: Int

    package init(level: LogLevel, message: String, fields: KeyValuePairs<String, LogValue>, file: String, line: Int) {
        self.level = level
        self.message = message
        self.fields = fields
        self.file = file
        self.line = line
    }
}
