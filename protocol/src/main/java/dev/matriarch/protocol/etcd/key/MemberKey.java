package dev.matriarch.protocol.etcd.key;

import dev.matriarch.protocol.status.MemberStatus;

/**
 * A member's key. A key that cannot be parsed still counts as a member, with an unknown status.
 *
 * @param status complete for a Matriarch agent; for Patroni, as far as the key has the fields
 * @param runsMatriarch whether the member runs Matriarch
 * @param lease the ID of the key's lease
 */
public record MemberKey(MemberStatus status, boolean runsMatriarch, long lease) {}
