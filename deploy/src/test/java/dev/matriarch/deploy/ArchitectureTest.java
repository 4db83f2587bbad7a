package dev.matriarch.deploy;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What may depend on what; {@code docs/development/architecture.md} says why. */
class ArchitectureTest {
  /** Each module may use those before it. */
  private static final List<String> MODULES =
      List.of(
          "protocol",
          "simulator",
          "config",
          "persistence",
          "postgres",
          "replacement",
          "backup",
          "upgrade",
          "routing",
          "actors",
          "http",
          "testkit",
          "app");

  /** The words that say nothing about what a class is. */
  static final List<String> EMPTY_WORDS =
      List.of("Util", "Utils", "Manager", "Helper", "Helpers", "Impl");

  private static final String PROTOCOL = "dev.matriarch.protocol..";
  private static final String SIMULATOR = "dev.matriarch.simulator..";
  private static final String PEKKO = "org.apache.pekko..";
  private static final String PEKKO_HTTP = "org.apache.pekko.http..";

  static final JavaClasses OURS =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.matriarch");

  @Test
  void allModulesAreLookedAt() {
    for (var module : MODULES) {
      classes()
          .that()
          .resideInAPackage(packageOf(module))
          .should()
          .resideOutsideOfPackage("java..")
          .check(OURS);
    }
    classes()
        .should()
        .resideInAnyPackage(
            MODULES.stream().map(ArchitectureTest::packageOf).toArray(String[]::new))
        .because("a new module needs its place in this test")
        .check(OURS);
  }

  @ParameterizedTest
  @FieldSource("MODULES")
  void modulesDependOneWay(String module) {
    var later =
        MODULES.subList(MODULES.indexOf(module) + 1, MODULES.size()).stream()
            .map(ArchitectureTest::packageOf)
            .toArray(String[]::new);
    noClasses()
        .that()
        .resideInAPackage(packageOf(module))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(later)
        .check(OURS);
  }

  @Test
  void onlyItsCommandUsesTheSimulator() {
    noClasses()
        .that()
        .resideOutsideOfPackages(SIMULATOR, "dev.matriarch.app.simulate")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(SIMULATOR)
        .check(OURS);
  }

  @Test
  void noTwoPackagesUseEachOther() {
    slices().matching("dev.matriarch.(**)").should().beFreeOfCycles().check(OURS);
  }

  /** A folder is a package together with those inside it. */
  @ParameterizedTest
  @ValueSource(strings = {"(*).(*)..", "(*).(*).(*)..", "(*).(*).(*).(*).."})
  void noTwoFoldersUseEachOther(String folders) {
    slices().matching("dev.matriarch." + folders).should().beFreeOfCycles().check(OURS);
  }

  @Test
  void routingIsIndependentOfBackupsAndUpgrades() {
    noClasses()
        .that()
        .resideInAPackage(packageOf("routing"))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(packageOf("replacement"), packageOf("backup"), packageOf("upgrade"))
        .check(OURS);
  }

  /** Its fields are public only because the rules lie in several packages. */
  @Test
  void onlyTheNodeMachinesRulesChangeItsState() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.matriarch.protocol.lifecycle..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.matriarch.protocol.lifecycle.turn")
        .check(OURS);
  }

  @Test
  void aPackageUsesThoseInsideItAndNeverTheOneAroundIt() {
    for (var user : OURS) {
      assertThat(user.getDirectDependenciesFromSelf())
          .as("what %s uses", user.getName())
          .noneMatch(it ->
              it.getTargetClass().getPackageName().startsWith("dev.matriarch.")
                  && user.getPackageName().startsWith(it.getTargetClass().getPackageName() + "."));
    }
  }

  /** No I/O, network, database, log, thread or Pekko: none of their packages is in the list. */
  @Test
  void theProtocolKnowsOnlyValues() {
    classes()
        .that()
        .resideInAnyPackage(PROTOCOL, SIMULATOR)
        .should()
        .onlyDependOnClassesThat()
        .resideInAnyPackage(
            PROTOCOL,
            SIMULATOR,
            "java.lang",
            "java.lang.annotation",
            "java.lang.invoke",
            "java.lang.runtime",
            "java.math",
            "java.time..",
            "java.util",
            "java.util.function",
            "java.util.regex",
            "java.util.stream",
            "com.fasterxml.jackson.annotation",
            "org.jspecify.annotations")
        .because("the simulator walks it in virtual time, with chance and messages of its own")
        .check(OURS);
  }

  /** Time and chance are inputs; a thread would make the outcome depend on more than those. */
  @Test
  void theProtocolHasNoClockNoChanceAndNoThread() {
    var effects =
        Set.of(
            "java.lang.System",
            "java.lang.Runtime",
            "java.lang.Thread",
            "java.lang.ThreadLocal",
            "java.lang.Process",
            "java.lang.ProcessBuilder",
            "java.lang.ProcessHandle",
            "java.time.Clock",
            "java.time.InstantSource",
            "java.util.Random",
            "java.util.SplittableRandom",
            "java.util.Timer",
            "java.util.UUID");
    noClasses()
        .that()
        .resideInAnyPackage(PROTOCOL, SIMULATOR)
        .and()
        .doNotHaveFullyQualifiedName("dev.matriarch.simulator.basis.Dice") // from the walk's seed
        .should()
        .dependOnClassesThat(describe("have effects", it -> effects.contains(it.getName())))
        .orShould()
        .accessTargetWhere(to("java.time", "now"))
        .orShould()
        .accessTargetWhere(to("java.lang", "random"))
        .check(OURS);
  }

  @Test
  void onlyTheActorsTheirStoreAndTheModulesAboveUsePekko() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            packageOf("persistence"), packageOf("actors"), packageOf("http"), packageOf("app"))
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(PEKKO, "scala..")
        .check(OURS);
  }

  @Test
  void onlyTheHttpModuleKnowsPekkoHttp() {
    noClasses()
        .that()
        .resideOutsideOfPackage(packageOf("http"))
        .should()
        .dependOnClassesThat()
        .resideInAPackage(PEKKO_HTTP)
        .check(OURS);
  }

  /** A procedure asks the node machine, which knows what else is being done to the server. */
  @Test
  void onlyTheNodeMachinesEffectsStartStopOrSwap() {
    onlyCalledBy(
        "PostgresHost\\.(stop|start|standby)\\w*",
        "server\\.LocalServer|operation\\..*|postgres\\..*");
    // The server of a restore runs beside the data directory.
    onlyCalledBy(
        "(PgStop|DrainingStop|PgStart)\\.<init>",
        "operation\\..*|postgres\\..*|backup\\.replay\\.CopyServer");
    onlyCalledBy("DirectorySwap\\.run", "replacement\\.NewData|upgrade\\.UpgradedDataSwitch");
    onlyCalledBy(
        "NewData\\.beginSwap|UpgradedDataSwitch\\.adopt", "server\\.LocalServer|Supervisor");
  }

  /** A reviewer can read the gate without the rules that it checks. */
  @Test
  void theGateImportsOnlyValues() {
    var values =
        "model\\.(NodeId|Position)|record\\.(ClusterRecord|Incarnation|SyncSet)|postgres\\.Instance"
            + "|sync\\.(SyncSetting|SyncGuarantee)|gate\\..*";
    classes()
        .that()
        .resideInAPackage("dev.matriarch.protocol.gate")
        .should()
        .onlyDependOnClassesThat()
        .haveNameMatching(
            "\\[I|(\\[L)?(java\\..*|org\\.jspecify\\..*|dev\\.matriarch\\.protocol\\.(%s)(\\$.*)?)"
                .formatted(values))
        .check(OURS);
  }

  @Test
  void effectsThatCouldLoseACommitComeOnlyFromTheGate() {
    var gated = ".*\\.NodeEffect\\$(Begin|SwapData|AdoptUpgrade|ApplyStandbyNames|ChangeSyncSet)";
    assertThat(
            OURS.stream()
                .filter(it -> it.getName().matches(gated))
                .flatMap(it -> it.getAccessesToSelf().stream())
                .filter(it -> it.getName().equals("<init>"))
                .map(it -> it.getOriginOwner().getSimpleName()))
        .hasSize(5)
        .containsOnly("GatedEffects");
    onlyCalledBy("SafetyGate\\.<init>", "protocol\\.gate\\.SafetyGate");
    onlyCalledBy("FaultyRule\\.propose", "simulator\\..*");
  }

  private static void onlyCalledBy(String methods, String callers) {
    assertThat(
            OURS.stream()
                .flatMap(it -> it.getAccessesFromSelf().stream())
                .filter(it -> isTo(it, methods))
                .map(it -> it.getOriginOwner().getName()))
        .isNotEmpty()
        .allMatch(it -> it.matches("dev\\.matriarch\\.(actors\\.)?(%s)".formatted(callers)));
  }

  /** Members and Operator declare wire messages, whose class names include the package. */
  @Test
  void theRootOfActorsHasOnlyTheMainActorsAndTheirWiring() {
    classes()
        .that()
        .resideInAPackage("dev.matriarch.actors")
        .and()
        .areTopLevelClasses()
        .should()
        .haveNameMatching(
            ".*\\.(Node|Supervisor|Election|Members|Operator|Passwords|Prewarming|WireMessage|SettingsExchange"
                + "|WalExchange|CertificateExchange|LeadershipActors|NodeShutdown|package-info)")
        .check(OURS);
  }

  @Test
  void onlyTheEtcdActorsKnowTheEtcdMachinesAndTheClient() {
    noClasses()
        .that()
        .resideInAPackage(packageOf("actors"))
        .and()
        .resideOutsideOfPackage("dev.matriarch.actors.etcd")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(".*\\.(EtcdMachine|LeavingMachine|persistence\\.store\\..*)")
        .check(OURS);
  }

  @Test
  void noActorAcceptsArbitraryObjects() {
    for (var type : OURS) {
      var signatures = new ArrayList<JavaType>();
      type.getFields().forEach(it -> signatures.add(it.getType()));
      for (var method : type.getCodeUnits()) {
        signatures.add(method.getReturnType());
        signatures.addAll(method.getParameterTypes());
      }
      assertThat(signatures)
          .as(type.getName())
          .noneMatch(it -> it.getName().matches(".*\\.(ActorRef|Behavior)<java.lang.Object>.*"));
    }
  }

  /**
   * The exception is a machine's input that lacks its time or ID, which the actor has to supply.
   */
  @Test
  void messagesCarryNoCode() {
    var unstampedInput = ".*Function<java.time.Duration, .*\\.(Node|Etcd)Input>|.*\\$NodeRequest";
    var fields =
        OURS.stream()
            .filter(it -> it.getAllRawInterfaces().stream().anyMatch(ArchitectureTest::isProtocol))
            .flatMap(it -> it.getFields().stream())
            .filter(it -> !it.getType().getName().matches(unstampedInput));
    assertThat(fields)
        .isNotEmpty()
        .noneMatch(it -> it.getAllInvolvedRawTypes().stream().anyMatch(ArchitectureTest::isCode));
  }

  private static boolean isProtocol(JavaClass type) {
    return type.getName()
        .matches(
            "dev\\.matriarch\\.(actors|persistence)\\..*(Command|LeadershipRequest|JobReport|FileResult)");
  }

  private static boolean isCode(JavaClass type) {
    var abstractMethods =
        type.getMethods().stream().filter(it -> it.getModifiers().contains(JavaModifier.ABSTRACT));
    return type.getPackageName().matches("java\\.util\\.(function|concurrent)")
        || (type.isInterface() && !type.reflect().isSealed() && abstractMethods.count() == 1);
  }

  /** Starting a thread can fail at any time, so the agent's work is a BackgroundTask. */
  @Test
  void onlyTheRunnerAndCommandsStartThreads() {
    onlyCalledBy(
        "Thread\\.(<init>|of.*|start.*)|Executors\\.new.*|(.*PoolExecutor|ForkJoinPool)\\.<init>",
        String.join(
            "|",
            "postgres\\.os\\.Workers",
            "postgres\\.os\\.Priority", // together with a process
            "config\\.program\\.ProgramRun", // only for commands
            "link\\.TicklessScheduler|.*\\.FileDurableStateStore", // once, with the actor system
            "http\\.RestServer", // likewise
            "(app\\.cli|app\\.simulate|testkit)\\..*|.*\\.EtcdStore"));
  }

  /** The order of write, fsync and rename exists once, where the crash tests replay it. */
  @Test
  void onlyAtomicWriterWritesFilesDurably() {
    onlyCalledBy("\\w*Disk\\.(create|setAccess|rename)", "config\\.file\\.AtomicWriter");
    onlyCalledBy(
        "FileChannel\\.force|FileDescriptor\\.sync",
        // KeptWalFiles copies parts of segments, and publishes them all by one marker.
        "config\\.file\\.FileDisk.*|postgres\\.wal\\.KeptWalFiles");
    assertThat(OURS)
        .as("classes that write a file and rename one, apart from those that move directories")
        .filteredOn(it -> !it.getPackageName().startsWith("dev.matriarch.postgres.data"))
        .filteredOn(it -> calls(it, "(Files|SecureDirectoryStream)\\.move"))
        .noneMatch(
            it -> calls(it, "Files\\.(write|writeString|newOutputStream|newBufferedWriter)"));
  }

  @Test
  void onlyProgramRunRunsPrograms() {
    var runner = "config\\.program\\.ProgramRun";
    onlyCalledBy("ProcessBuilder\\.<init>|Runtime\\.exec|Process\\.waitFor", runner);
    onlyCalledBy("ProcessBuilder\\.start\\w*", runner + "|postgres\\.os\\.Priority");
    onlyCalledBy(
        "Priority\\.startWithout",
        String.join(
            "|",
            "postgres\\.os\\.PgCommand",
            "app\\.agent\\.Launcher", // needs the agent's environment
            "postgres\\.guardian\\.Guardian|routing\\.pgbouncer\\..*")); // keep running
    // These have no timeout.
    onlyCalledBy("ProgramRun\\.(of|onTerminal)", "app\\.(cli|demo|setup)\\..*|config\\..*");
  }

  private static boolean calls(JavaClass type, String methods) {
    return type.getAccessesFromSelf().stream().anyMatch(it -> isTo(it, methods));
  }

  private static boolean isTo(JavaAccess<?> access, String methods) {
    return (access.getTargetOwner().getSimpleName() + "." + access.getName()).matches(methods);
  }

  @Test
  void loggingGoesThroughSlf4j() {
    noClasses().should().dependOnClassesThat().resideInAPackage("java.util.logging").check(OURS);
  }

  /** The commands print to the writers that they are given, so that tests see it. */
  @Test
  void noClassUsesSystemOut() {
    noClasses().should().accessField(System.class, "out").check(OURS);
  }

  @Test
  void onlyTheProgramPrintsToTheStandardError() {
    noClasses()
        .that()
        .resideOutsideOfPackages("dev.matriarch.app", "dev.matriarch.app.agent")
        .should()
        .accessField(System.class, "err")
        .orShould()
        .accessTargetWhere(
            describe("printStackTrace()", it -> it.getTarget().getName().equals("printStackTrace")))
        .check(OURS);
  }

  @ParameterizedTest
  @FieldSource("EMPTY_WORDS")
  void namesSayWhatAClassIs(String word) {
    noClasses().should().haveSimpleNameEndingWith(word).check(OURS);
  }

  /** The simulator names its models after what they stand for. */
  @Test
  void noTwoClassesHaveTheSameName() {
    assertThat(
            OURS.stream()
                .filter(it -> it.isTopLevelClass() && !it.getName().endsWith("package-info"))
                .filter(it -> !it.getName().startsWith("dev.matriarch.simulator."))
                .map(JavaClass::getSimpleName))
        .doesNotHaveDuplicates();
  }

  private static String packageOf(String module) {
    return "dev.matriarch.%s..".formatted(module);
  }

  /** A call or a method reference. */
  private static DescribedPredicate<JavaAccess<?>> to(String ownersPackage, String method) {
    return describe(
        "%s() of a class in %s".formatted(method, ownersPackage),
        access ->
            access.getTarget().getName().equals(method)
                && access.getTargetOwner().getPackageName().startsWith(ownersPackage));
  }
}
