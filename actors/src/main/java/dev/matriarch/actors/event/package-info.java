/**
 * Records this member's events, stores them, and runs {@code events.command}. Agents exchange no
 * events: clients merge the members' logs, which also works without a quorum or with etcd.
 */
@NullMarked
package dev.matriarch.actors.event;

import org.jspecify.annotations.NullMarked;
