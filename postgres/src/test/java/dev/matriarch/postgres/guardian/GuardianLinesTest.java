package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What is said to the guardian is a deadline sooner or later: half a one would be another one. */
@Tag("timing")
class GuardianLinesTest {
  /**
   * Has thousands of lines come about when the guardian's waiting for them ends, and keeps it from
   * running for longer than it waits for a line's end.
   */
  private static final String PROGRAM =
      """
      LC_ALL=C
      eval "$(sed -n '/^hear() {/,/^}/p' "$0")"
      line_length_max=100
      exec {pipe}<> <(:) {never}<> <(:)
      printf -v burst 'none%.0s\\n' {1..50}
      {
        for (( n = 0; n < 2000; n++ )); do
          echo none >&$pipe
          read -t 0.00$((RANDOM % 2 + 1)) -u $never
        done
        for (( n = 0; n < 20; n++ )); do
          printf %s "$burst" >&$pipe
          read -t 0.00$((RANDOM % 4 + 1)) -u $never
          kill -STOP $$
          read -t 0.12 -u $never
          kill -CONT $$
          read -t 0.02 -u $never
        done
        echo end >&$pipe
      } &
      heard=0
      obey() {
        case $1 in
          none) (( ++heard )) ;;
          end) echo "heard $heard"; exit ;;
          *) echo "heard '$1'" ;;
        esac
      }
      while :; do hear 0.00$((RANDOM % 2 + 1)); done
      """;

  @Test
  void noLineIsCutOrJoinedWithAnotherWhenTheTimeIsOverWhileItIsRead()
      throws IOException, InterruptedException {
    var process =
        new ProcessBuilder("timeout", "60", "bash", "-c", PROGRAM, TestInstance.GUARDIAN.toString())
            .redirectErrorStream(true)
            .start();

    var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).isZero();
    assertThat(said).isEqualTo("heard 3000\n");
  }
}
