package dev.matriarch.protocol.operator.request;

/** Asks a member of a standby cluster to compare its WAL with the source's. */
public record SourceRequest() implements OperatorRequest {}
