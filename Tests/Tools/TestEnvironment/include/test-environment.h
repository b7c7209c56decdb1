// This module has nothing to call: it acts when a program of tests is loaded.
