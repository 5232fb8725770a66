# CONTRIBUTING.md, under "Dependencies", says why some versions are held back.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # The major versions that we hold back would fill the default of five.
    open-pull-requests-limit: 20
    groups:
      temporal:
        patterns: ['@temporalio/*', protobufjs]
    ignore:
      - dependency-name: embedded-postgres
        update-types: [version-update:semver-major]
      - dependency-name: canonicalize
        update-types: [version-update:semver-major]

  - package-ecosystem: docker
    directory: /
    schedule:
      interval: weekly

  - package-ecosystem: docker-compose
    directory: /
    schedule:
      interval: weekly
    groups:
      temporal:
        patterns: ['temporalio/*']
    ignore:
      - dependency-name: postgres
        update-types: [version-update:semver-major]
      # Compose builds this image.
      - dependency-name: order-saga

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
