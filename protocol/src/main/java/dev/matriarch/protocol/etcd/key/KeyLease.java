package dev.matriarch.protocol.etcd.key;

import java.time.Duration;

/**
 * A lease as etcd has granted or renewed it.
 *
 * @param ttl the granted length, which may differ from the requested one; it counts from when the
 *     request was sent
 * @param raftTerm etcd's Raft term in the response, which exposes a renewal by a deposed etcd
 *     leader
 */
public record KeyLease(long id, Duration ttl, long raftTerm) {}
