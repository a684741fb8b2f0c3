import CommandLine
import EtcdSystem
import Metad

CrashReport.install()
VisiblePasswords.mask()
Signals.block()
MetadProgram.run(Array(Swift.CommandLine.arguments.dropFirst()))
