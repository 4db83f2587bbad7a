package dev.matriarch.protocol.etcd.state;

import dev.matriarch.protocol.status.MemberStatus;
import java.time.Duration;

/** The last write of this member's key: its content, lease ID and time. */
public record Announced(MemberStatus status, long lease, Duration at) {}
