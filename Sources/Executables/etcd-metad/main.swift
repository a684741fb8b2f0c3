import CommandLine
import EtcdPlatform
import Metad

CrashReport.install()
Signals.block()
MetadProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
