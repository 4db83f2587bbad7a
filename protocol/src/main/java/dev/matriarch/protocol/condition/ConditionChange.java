package dev.matriarch.protocol.condition;

/**
 * A warning or alarm has begun or ended.
 *
 * @param isOwn of the agents that reach each other, this one is responsible for reporting it. The
 *     agent that reports a beginning also reports the end
 */
public record ConditionChange(Condition condition, boolean began, boolean isOwn) {}
