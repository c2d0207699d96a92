name: Report on the leased clusters
description: Writes the objects, Events and logs of the job's clusters to a folder, and prints what is not ready.
inputs:
  report-dir:
    description: The folder, which gets a subfolder for each lease.
    default: kobe-report
runs:
  # GitHub's runners have no later Node.js for actions.
  using: node24
  main: ../generated/main.js
