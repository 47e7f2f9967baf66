# Lint rules for openapi.yaml. A test applies them, like `npx @redocly/cli lint openapi.yaml`.
extends: [recommended]
rules:
  # Redocly does not follow references in `x-item-schema`, so one of our tests checks for unused components.
  no-unused-components: off
