"""The jobs run by themselves, without a request. They may import `core/`, but no driver."""
