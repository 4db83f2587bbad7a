package dev.matriarch.protocol.etcd.state;

import java.time.Duration;

/**
 * This agent's etcd lease, to which its keys are attached.
 *
 * @param asked the requested length
 */
public record HeldLease(long id, Duration asked) {}
