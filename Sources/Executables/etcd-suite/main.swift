import CommandLine

CrashReport.install()
VisiblePasswords.mask()
SuiteProgram.run(Swift.CommandLine.arguments)
