package dev.matriarch.postgres.guardian;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.postgres.TestInstance;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The guardian must never act on a partial line: a truncated deadline is a different deadline. */
@Tag("timing")
class GuardianLinesTest {
  /**
   * Sends thousands of lines just as the guardian's read times out, and suspends it for longer than
   * it waits for the rest of a line.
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
  void aReadTimeoutNeitherSplitsNorJoinsLines() throws IOException, InterruptedException {
    var process =
        new ProcessBuilder("timeout", "60", "bash", "-c", PROGRAM, TestInstance.GUARDIAN.toString())
            .redirectErrorStream(true)
            .start();

    var said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).isZero();
    assertThat(said).isEqualTo("heard 3000\n");
  }
}
