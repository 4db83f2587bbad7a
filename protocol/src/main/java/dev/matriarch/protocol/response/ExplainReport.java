package dev.matriarch.protocol.response;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;

/** {@code GET /explain}. */
public record ExplainReport(
    String scope,
    String seenBy,
    long term,
    Optional<String> leader,
    List<Member> members,
    @JsonInclude(NON_EMPTY) List<Site> sites) {
  public record Verdict(boolean holds, String because) {}

  public record Member(
      String name,
      Verdict leader,
      Verdict candidate,
      Verdict synchronous,
      Optional<Verdict> source) {}

  public record Site(String name, List<String> members, Verdict mayBeLost) {}
}
