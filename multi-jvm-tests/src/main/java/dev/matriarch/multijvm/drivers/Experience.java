package dev.matriarch.multijvm.drivers;

import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * What an application got during a period.
 *
 * @param pause the longest time of any session from a first attempt to an acknowledgement, with all
 *     retries. A statement that is still running counts too.
 * @param errors the driver's messages
 * @param servers the addresses of the servers that answered its reads
 */
public record Experience(
    Application application,
    Duration pause,
    List<String> errors,
    int acknowledged,
    Set<String> servers) {

  @Override
  public String toString() {
    return "%-28s pause %5d ms, %4d acknowledged, %3d errors %s"
        .formatted(
            application,
            pause.toMillis(),
            acknowledged,
            errors.size(),
            errors.stream().map("%.150s"::formatted).distinct().limit(3).toList())
        .replace(" []", "");
  }
}
