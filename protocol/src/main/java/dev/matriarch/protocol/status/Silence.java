package dev.matriarch.protocol.status;

import java.time.Instant;
import java.util.Optional;

/**
 * What is known about an unreachable member.
 *
 * @param since the time of its last status, or else the start of the local agent
 * @param last its last status; empty if the local agent has never received one
 */
public record Silence(Instant since, Optional<MemberStatus> last) {}
