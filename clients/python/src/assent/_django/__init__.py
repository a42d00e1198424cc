"""The implementation of `assent.django`."""
