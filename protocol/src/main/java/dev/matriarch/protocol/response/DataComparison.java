package dev.matriarch.protocol.response;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;

/**
 * The step {@code check} of {@code POST /accept-data}.
 *
 * @param accepted whether an earlier request has made this data the cluster's
 * @param offered empty if it could not be read
 */
public record DataComparison(
    List<String> problems,
    boolean accepted,
    @JsonProperty("new") Optional<Data> offered,
    Data current) {
  public record Data(
      Optional<String> systemIdentifier,
      Optional<Integer> major,
      Optional<Integer> timeline,
      Optional<String> lsn,
      Optional<String> fingerprint) {}

  public Optional<String> fingerprint() {
    return offered.flatMap(Data::fingerprint);
  }
}
