package dev.matriarch.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import dev.matriarch.config.settings.ReloadedSettings;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Checks that every typed setting is used. {@code UnreadKeysTest} checks that every key reaches a
 * setting.
 */
class UnreadSettingsTest {
  /** The reader itself reports these as keys without effect. */
  private static final Set<String> REPORTED =
      Set.of("checkTimeline", "maxTimelinesHistory", "unused");

  @Test
  void everySettingIsUsed() {

    var settings =
        ArchitectureTest.OURS.stream()
            .filter(it -> it.isRecord() && !onlyCopies(it))
            .filter(
                it -> it.getPackageName().matches("dev\\.matriarch\\.(config|protocol)\\.settings"))
            .flatMap(it -> it.getFields().stream())
            .filter(it -> !it.getModifiers().contains(JavaModifier.STATIC))
            .filter(it -> !REPORTED.contains(it.getName()))
            .toList();
    assertThat(settings).hasSizeGreaterThan(80);
    assertThat(settings.stream().filter(it -> !isUsed(it)).map(JavaField::getFullName)).isEmpty();
  }

  /**
   * Whether another class calls the accessor, or the record uses the field for more than copying
   * it.
   */
  private static boolean isUsed(JavaField setting) {
    var owner = setting.getOwner();
    var outside =
        owner.getMethod(setting.getName()).getAccessesToSelf().stream()
            .map(JavaAccess::getOriginOwner)
            .anyMatch(it -> !onlyCopies(it));
    return outside
        || setting.getAccessesToSelf().stream()
            .map(JavaAccess::getOrigin)
            .filter(it -> it.isMethod() && !it.getRawReturnType().equals(owner))
            .anyMatch(it -> !Set.of(setting.getName(), "toString").contains(it.getName()));
  }

  private static boolean onlyCopies(JavaClass type) {
    return type.getName().startsWith(ReloadedSettings.class.getName())
        || type.getName().matches(".*Builder(\\$.*)?");
  }
}
