name: Set up the tests
description: Installs Node.js, micromamba and the packages, and restores the programs that the tests fetch.

inputs:
  cache:
    description: The name of the job's cache. Each job fetches other programs.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version: 26
        cache: npm
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - shell: bash
      run: |
        echo "XDG_CACHE_HOME=$HOME/.cache" >> "$GITHUB_ENV"
        sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
    - uses: actions/cache@v4
      with:
        path: ~/.cache/kobe/assets
        key: tools-${{ inputs.cache }}-${{ hashFiles('scripts/assets/**') }}
        restore-keys: tools-${{ inputs.cache }}-
    - shell: bash
      run: node scripts/setup.js
