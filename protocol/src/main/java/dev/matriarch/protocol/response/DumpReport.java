package dev.matriarch.protocol.response;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * {@code POST /dump}. A member without a dump responds with an empty object.
 *
 * @param step {@code running}, {@code done}, {@code failed}, or {@code waiting} while the copy is
 *     kept for a request with other names
 * @param startedAt in epoch milliseconds
 * @param directory of the copy
 * @param damage names the damaged files, if the operator has accepted such a backup
 */
public record DumpReport(
    String step,
    long startedAt,
    String to,
    String backup,
    String directory,
    String database,
    List<String> tables,
    Optional<String> activity,
    Optional<String> lastCommit,
    Optional<String> error,
    Optional<Result> result,
    Optional<String> damage) {

  /**
   * The files, and how to load them.
   *
   * @param schemaFile has the original definitions of the tables, and all else in their database
   * @param load shell commands for root on the member's host
   * @param database that the commands load into
   * @param tables their names after loading, by their original ones
   */
  public record Result(
      String file,
      long bytes,
      Optional<String> schemaFile,
      List<String> load,
      String database,
      Map<String, String> tables,
      List<String> notes) {}

  public boolean exists() {
    return !step.isEmpty();
  }

  public boolean isRunning() {
    return step.equals("running");
  }

  public boolean isWaiting() {
    return step.equals("waiting");
  }

  public boolean hasCopy() {
    return isRunning() || isWaiting();
  }
}
