package dev.matriarch.persistence.etcd.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.matriarch.config.json.PlainJson;
import org.junit.jupiter.api.Test;

class RaftTermsTest {
  private final RaftTerms raftTerms = new RaftTerms();

  private boolean counts(String cluster, int epoch) {
    var header =
        PlainJson.MAPPER
            .createObjectNode()
            .put("cluster_id", cluster)
            .put("raft_term", String.valueOf(epoch));
    return raftTerms.objection(header).isEmpty();
  }

  @Test
  void aResponseFromAnOlderRaftTermIsRejected() {
    assertThat(counts("a", 2)).isTrue();
    assertThat(counts("a", 4)).isTrue();
    assertThat(counts("a", 3)).isFalse();
    assertThat(counts("a", 4)).isTrue();
  }

  @Test
  void anotherEtcdNeverCounts() {
    assertThat(counts("a", 2)).isTrue();
    assertThat(counts("b", 9)).isFalse();
    assertThat(counts("a", 2)).as("nor do its epochs").isTrue();
  }
}
