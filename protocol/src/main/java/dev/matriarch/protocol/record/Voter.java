package dev.matriarch.protocol.record;

import dev.matriarch.protocol.model.NodeId;

/** A node and the ID of its voter state file. A vote is valid only if both match the record. */
public record Voter(NodeId node, StoreId store) {}
