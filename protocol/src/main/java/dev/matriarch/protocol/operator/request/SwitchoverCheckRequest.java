package dev.matriarch.protocol.operator.request;

/** Asks the leader what its PostgreSQL would lose in a switchover. */
public record SwitchoverCheckRequest() implements OperatorRequest {}
