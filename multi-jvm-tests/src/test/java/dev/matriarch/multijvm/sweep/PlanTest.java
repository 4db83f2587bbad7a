package dev.matriarch.multijvm.sweep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlanTest {
  private final Plan plan = new Plan(1);

  @Test
  void thePartsStrikeEachRoleOnceAtEachStep() {
    assertThat(plan.all()).extracting(Case::name).doesNotHaveDuplicates();
    assertThat(plan.all()).extracting(Case::step).contains(Step.values());
    for (var procedure : Procedure.values()) {
      for (var step : procedure.steps()) {
        assertThat(plan.named(procedure.option() + "/" + step.option()))
            .extracting(Case::victim)
            .containsExactlyInAnyOrderElementsOf(procedure.roles());
      }
    }
  }

  @Test
  void thePartOfTheSuiteHasEveryDrawnProcedureRoleLoadAndCondition() {
    var part = plan.part(1);
    assertThat(part).containsAll(plan.named("aimed"));
    assertThat(part)
        .extracting(Case::procedure)
        .contains(Procedure.FAILOVER, Procedure.SWITCHOVER, Procedure.REJOIN, Procedure.CLONE);
    assertThat(part)
        .extracting(Case::victim)
        .containsAll(EnumSet.complementOf(EnumSet.of(Role.WITNESS)));
    assertThat(part).extracting(Case::load).contains(Load.values());
    assertThat(part)
        .flatExtracting(Case::conditions)
        .containsAll(Stream.of(Condition.values()).filter(Condition::isDrawn).toList());
  }

  @Test
  void theLastPartsHaveWhatNoSeedDraws() {
    assertThat(plan.all()).extracting(Case::procedure).contains(Procedure.values());
    assertThat(plan.all()).extracting(Case::victim).contains(Role.values());
    assertThat(plan.all()).flatExtracting(Case::conditions).contains(Condition.values());
    assertThat(new Plan(2).part(Plan.PARTS)).isEqualTo(plan.part(Plan.PARTS));
  }

  @Test
  void aSeedChangesOnlyTheCircumstances() {
    var other = new Plan(2);
    assertThat(plan.all()).isEqualTo(new Plan(1).all()).isNotEqualTo(other.all());
    assertThat(other.named("aimed")).isEqualTo(plan.named("aimed"));
    assertThat(other.part(3))
        .extracting(Case::name)
        .isEqualTo(plan.part(3).stream().map(Case::name).toList());
  }

  @Test
  void anUnknownNameOrAnEmptySelectionIsRefused(@TempDir Path folder) {
    assertThatThrownBy(() ->
            new Sweep(
                1, RepositoryState.NONE, "newest", List.of(), List.of("clone", "fail"), folder))
        .hasMessage("'fail' does not exist");
    assertThatThrownBy(() ->
            new Sweep(1, RepositoryState.NONE, "newest", List.of(2), List.of("aimed"), folder))
        .hasMessage("none of these cases is in the selected parts");
    assertThat(folder).isEmptyDirectory();
  }
}
