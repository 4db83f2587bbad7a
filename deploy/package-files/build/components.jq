# Writes the CycloneDX list. The input is the output of sha256sum for the jars, and $table is components.txt.
def rows: $table | split("\n")[] | capture("^(?<prefix>[^# ]+) +(?<group>\\S+) +(?<license>.+)");

def library:
  .[:64] as $sum
  | .[66:] as $jar
  | ([rows | select(.prefix as $prefix | $jar | startswith($prefix))][0] // error("add \($jar) to components.txt"))
    + ([$jar | capture("^(?<name>.+?)-(?<version>[0-9].*)[.]jar$")][0] // error("\($jar) has no version"))
  | {
      type: "library", group, name, version,
      hashes: [{alg: "SHA-256", content: $sum}],
      licenses: [{expression: .license}],
      purl: "pkg:maven/\(.group)/\(.name)@\(.version)"
    };

def runtime: {
  type: "platform", publisher: $vendor, name: "openjdk", version: $java,
  licenses: [{expression: "GPL-2.0-only WITH Classpath-exception-2.0"}],
  purl: "pkg:generic/openjdk@\($java)?arch=\($architecture)"
};

[(inputs | library), runtime | .["bom-ref"] = .purl]
| {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: {component: {type: "application", "bom-ref": "matriarch", name: "matriarch", version: $version, licenses: [{expression: "Apache-2.0"}]}},
    components: .,
    dependencies: [{ref: "matriarch", dependsOn: map(.purl)}]
  }
