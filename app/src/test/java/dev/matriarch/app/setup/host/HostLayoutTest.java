package dev.matriarch.app.setup.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HostLayoutTest {
  private static final String DEBIAN_DEFAULT =
      "postgresql:\n  data_dir: /var/lib/postgresql/matriarch\n";
  private static final String RED_HAT_DEFAULT =
      "postgresql:\n  data_dir: /var/lib/pgsql/matriarch\n";

  @Test
  void theLayoutFollowsTheDistributionOrThoseThatItIsLike() {
    assertThat(List.of("ID=\"rhel\"", "ID=fedora", "ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\""))
        .map(HostLayout::of)
        .containsOnly(HostLayout.RED_HAT);
    assertThat(List.of("ID=debian", "ID=ubuntu\nID_LIKE=debian\nIMAGE_ID=not-rhel", ""))
        .map(HostLayout::of)
        .containsOnly(HostLayout.DEBIAN);
  }

  @Test
  void aFolderFromAnotherDistributionGetsThisHostsDefaultDataDirectory() {
    assertThat(HostLayout.RED_HAT.withDataDirectory(DEBIAN_DEFAULT, _ -> false))
        .isEqualTo(RED_HAT_DEFAULT);
    assertThat(HostLayout.DEBIAN.withDataDirectory(RED_HAT_DEFAULT, _ -> false))
        .isEqualTo(DEBIAN_DEFAULT);
  }

  @Test
  void aDirectoryThatTheOperatorChoseOrPreparedStays() {
    var chosen = DEBIAN_DEFAULT.replace("matriarch", "matriarch/data");
    assertThat(HostLayout.RED_HAT.withDataDirectory(chosen, _ -> false)).isEqualTo(chosen);
    assertThat(
            HostLayout.RED_HAT.withDataDirectory(
                DEBIAN_DEFAULT, Path.of("/var/lib/postgresql")::equals))
        .isEqualTo(DEBIAN_DEFAULT);
  }
}
