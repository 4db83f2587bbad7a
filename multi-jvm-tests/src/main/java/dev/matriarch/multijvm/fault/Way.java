package dev.matriarch.multijvm.fault;

/** One direction between two nodes, which are counted from 1. */
record Way(int from, int to) {}
