package dev.matriarch.protocol.lifecycle.state;

import java.util.List;

/** The new state of a node, and the effects to perform in order. */
public record NodeStep(NodeState state, List<NodeEffect> effects) {}
