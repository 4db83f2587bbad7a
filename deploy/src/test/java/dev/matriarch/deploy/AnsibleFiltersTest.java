package dev.matriarch.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tests of the Ansible role's filters, which need only Python. */
class AnsibleFiltersTest {
  @ParameterizedTest
  @ValueSource(strings = {"test_access", "test_catalog", "test_scram"})
  void theTestsPass(String module) throws Exception {
    var builder = new ProcessBuilder("python3", "-B", "-m", "unittest", module);
    builder.environment().put("PYTHONPATH", "ansible/tests:ansible/roles/matriarch/filter_plugins");
    var python = builder.redirectErrorStream(true).start();
    var output = new String(python.getInputStream().readAllBytes(), UTF_8);
    assertThat(python.waitFor()).as(output).isZero();
    assertThat(output).containsPattern("Ran [1-9]").doesNotContain("skipped");
  }
}
