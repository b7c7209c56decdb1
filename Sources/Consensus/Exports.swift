// Code that drives a Raft group draws its own random numbers from the same generator type.
@_exported import SeededRandom
