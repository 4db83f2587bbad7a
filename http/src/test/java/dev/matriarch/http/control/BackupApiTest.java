package dev.matriarch.http.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.matriarch.http.LiveServer;
import dev.matriarch.http.Views;
import dev.matriarch.http.exchange.Answer;
import dev.matriarch.protocol.operator.OperatorAnswer;
import dev.matriarch.protocol.operator.request.BackupRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupApiTest {
  private final List<BackupRequest> asked = new ArrayList<>();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"type\": \"full --config=x\"}",
        "{\"type\": [\"full\"]}",
        "{\"stanza_upgrade\": \"true\"}",
        "{\"abandon_backups\": \"1F\"}",
        "{\"abandon_backups\": true, \"stanza_upgrade\": true}",
        "{\"repo\": 0}",
        "{\"repo\": \"2\"}",
        "{\"if_leader\": 1}"
      })
  void anInvalidRequestStartsNothing(String body) throws IOException {
    assertThat(post(Views.leader(), body).status()).isEqualTo(400);
    assertThat(asked).isEmpty();
  }

  @Test
  void ifLeaderStartsABackupOnlyOnTheLeader() throws IOException {
    var body = "{\"type\": \"diff\", \"if_leader\": true}";

    assertThat(post(Views.replica(), body).status()).isEqualTo(200);
    assertThat(asked).isEmpty();

    var answer = post(Views.leader(), body);
    assertThat(answer.status()).isEqualTo(202);
    assertThat(answer.content().orElseThrow().text()).isEqualTo("{\"member\": \"db2\", \"id\": 7}");
    assertThat(asked).containsExactly(new BackupRequest(Optional.of("diff"), false));
  }

  private Answer post(Views views, String body) throws IOException {
    return BackupApi.answer(
            new ObjectMapper().readTree(body),
            LiveServer.sources(() -> Optional.of(views.view())),
            (request, form) -> {
              asked.add(request);
              return CompletableFuture.completedFuture(
                  form.apply(new OperatorAnswer(OperatorAnswer.Result.DONE, "7")));
            })
        .toCompletableFuture()
        .join();
  }
}
