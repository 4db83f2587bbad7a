version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # All Pekko modules must have one version.
      pekko:
        patterns: ['org.apache.pekko:*']
      linters:
        patterns: ['com.google.errorprone:*', 'com.google.googlejavaformat:*', 'com.uber.nullaway:*']
      patches:
        update-types: [patch]
    ignore:
      # Pekko's serializer pins the minor version of Jackson.
      - dependency-name: 'com.fasterxml.jackson*'
        update-types: ['version-update:semver-major', 'version-update:semver-minor']

  - package-ecosystem: npm
    directory: /deploy/lib/js-lint
    schedule:
      interval: weekly
    groups:
      javascript-linters:
        patterns: ['*']

  - package-ecosystem: maven
    directory: /deploy/lib/drivers
    schedule:
      interval: weekly

  - package-ecosystem: npm
    directory: /deploy/lib/drivers
    schedule:
      interval: weekly

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ['*']
