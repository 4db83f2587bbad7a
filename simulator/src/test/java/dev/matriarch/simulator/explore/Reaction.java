package dev.matriarch.simulator.explore;

import java.util.List;

/**
 * An agent's response to a {@link Stimulus}.
 *
 * @param site the ID of its new state
 * @param highestTerm the highest term that it has seen
 * @param sent the IDs of the messages that it sends
 */
record Reaction(int site, long highestTerm, List<Integer> sent, Facts facts) {}
