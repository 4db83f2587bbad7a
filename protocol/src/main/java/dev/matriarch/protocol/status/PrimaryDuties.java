package dev.matriarch.protocol.status;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.matriarch.protocol.status.text.DisplayText;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a member would fail to do as the primary, although it could accept writes. Each failure is
 * worded to follow the member's name.
 *
 * @param backupKey the fingerprint of the key with which it would encrypt backups
 * @param pgBackRest the version of that program, if backups are configured
 * @param missingSoftware a locale, extension or library that a database uses and the host lacks
 * @param collationFault why its queries would fail or return wrong results; a sentence of its own.
 *     Unlike the failures, it bars the member
 */
@RecordBuilder
public record PrimaryDuties(
    boolean hasVirtualIp,
    Optional<String> addressFailure,
    Optional<String> archiveFailure,
    Optional<String> backupKey,
    Optional<String> pgBackRest,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> missingSoftware,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> collationFault)
    implements PrimaryDutiesBuilder.With {

  public static final PrimaryDuties NONE =
      new PrimaryDuties(false, Optional.empty(), Optional.empty());

  public PrimaryDuties {
    addressFailure = addressFailure.map(DisplayText::shortened);
    archiveFailure = archiveFailure.map(DisplayText::shortened);
    missingSoftware = missingSoftware.map(DisplayText::shortened);
    collationFault = collationFault.map(DisplayText::shortened);
  }

  /** Without a backup key, pgBackRest and faults of the software. */
  public PrimaryDuties(
      boolean hasVirtualIp, Optional<String> addressFailure, Optional<String> archiveFailure) {
    this(
        hasVirtualIp,
        addressFailure,
        archiveFailure,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  @JsonIgnore
  public List<String> failures() {
    return failuresBeyond(NONE);
  }

  /** The failures of the duties that {@code other} does not fail as well. */
  public List<String> failuresBeyond(PrimaryDuties other) {
    return Stream.of(
            addressFailure.filter(_ -> other.addressFailure.isEmpty()),
            missingSoftware,
            archiveFailure.filter(_ -> other.archiveFailure.isEmpty()))
        .flatMap(Optional::stream)
        .toList();
  }
}
