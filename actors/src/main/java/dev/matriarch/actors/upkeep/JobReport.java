package dev.matriarch.actors.upkeep;

import dev.matriarch.postgres.guardian.Guardian;
import dev.matriarch.protocol.lifecycle.state.server.OperationResult;
import dev.matriarch.protocol.postgres.Observation;
import dev.matriarch.protocol.status.failover.Rehearsal;
import java.util.Optional;

/** A message from a background job to the supervisor, which owns the state of all jobs. */
public sealed interface JobReport {
  record Observed(Observation observation) implements JobReport {}

  record OperationEnded(OperationResult result) implements JobReport {}

  record SyncWorkEnded(Optional<String> problem) implements JobReport {}

  record Rehearsed(Rehearsal result) implements JobReport {}

  /** For the {@link GuardianKeeper}. */
  sealed interface OfGuardian extends JobReport {}

  record GuardianStarted(Guardian guardian) implements OfGuardian {}

  record AdoptionFailed() implements OfGuardian {}

  record PostmasterExited(Guardian guardian) implements OfGuardian {}

  /** For {@link PrimaryChores}. */
  sealed interface OfChores extends JobReport
      permits PrimaryChores.Report, LogicalSlotKeeper.Ended {}
}
