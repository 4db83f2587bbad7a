package dev.matriarch.app.setup.adoption;

import dev.matriarch.postgres.conf.PlainHbaLines;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The {@code pg_hba} of an adopted server: its own lines, and those that the cluster needs. */
record AdoptedHba(
    List<String> own, boolean addsTls, boolean hasMd5Roles, Map<String, String> renamedRoles) {
  /**
   * The agents' roles come first. The lines for {@code --clients} and PgBouncer override none of
   * the server's, except for the final ones that reject everybody.
   */
  List<String> lines(List<String> defaults) {
    var lines = new ArrayList<>(addsTls ? PlainHbaLines.requiringTls(own) : own);
    var end = lines.size();
    while (end > 0 && lines.get(end - 1).matches("\\w+ all all (all |\\S+/0 )?reject")) {
      end--;
    }
    lines.addAll(
        end,
        defaults.stream()
            .filter(it -> it.matches("host\\w* all all (?!127\\.0\\.0\\.1/|::1/).*"))
            .map(it -> hasMd5Roles ? it.replace("scram-sha-256", "md5") : it)
            .toList());
    lines.addAll(
        0,
        defaults.stream()
            .filter(it -> !it.contains(" all all "))
            .map(line ->
                Stream.of(line.split(" ")).map(this::renamed).collect(Collectors.joining(" ")))
            .toList());
    return lines;
  }

  /** The lookup role is listed together with its spare. */
  private String renamed(String field) {
    var role = field.replaceFirst(",.*", "");
    return field.replace(role, renamedRoles.getOrDefault(role, role));
  }
}
