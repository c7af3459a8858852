"""The version of the library. Hatch reads it too."""

VERSION = "0.7.0"
