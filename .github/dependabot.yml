version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    commit-message:
      prefix: build
    groups:
      libraries:
        update-types: [minor, patch]
        # These decide stored formats or a model's answers, so each gets a review of its own.
        exclude-patterns: ["io.atomix:*", "org.apache.ignite:*", "com.microsoft.onnxruntime:*", "ai.djl*"]

  - package-ecosystem: pip
    directories:
      - /.ci/linters
      - /deploy/site
      - /integration-tests/benchmarks/src/main/scripts/race
      - /node/cli/src/main/resources/convert
    schedule:
      interval: monthly
    commit-message:
      prefix: build
    groups:
      python:
        patterns: ["*"]

  - package-ecosystem: npm
    directory: /.ci/linters
    schedule:
      interval: monthly
    commit-message:
      prefix: build

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/java]
    schedule:
      interval: monthly
    commit-message:
      prefix: build
