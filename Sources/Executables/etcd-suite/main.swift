import CommandLine

CrashReport.install()
SuiteProgram.run(Swift.CommandLine.arguments)
