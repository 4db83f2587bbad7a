package dev.matriarch.protocol.election;

import dev.matriarch.protocol.election.state.ElectionMessage;
import dev.matriarch.protocol.record.ClusterRecord;

/** The result of checking a candidate's eligibility against its promises. */
sealed interface WinCheck {
  /** The candidate may propose this first record. */
  record Wins(ClusterRecord record) implements WinCheck {}

  /** More promises or newer positions are needed. */
  record Waits() implements WinCheck {}

  /**
   * A voter has WAL that the candidate is missing and that may have been acknowledged. The
   * candidate yields once to a promotable voter, and otherwise fetches the WAL. In asynchronous
   * mode it only yields.
   */
  record Behind(ElectionMessage.Promise better) implements WinCheck {}

  /** The candidate must not become the leader with its current data. */
  record Ineligible(String reason) implements WinCheck {}
}
