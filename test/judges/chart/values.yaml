tag: "1"
migrationExitCode: 0
