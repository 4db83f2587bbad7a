# Input: the JSON lines of bench-page, as one array. Output: $page with a new table below each <!-- figures: NAME -->.

def where($wanted):
  map(select(. as $line | $wanted | to_entries | all($line[.key] == .value)))
  | if length == 0 then error("no result for \($wanted)") else . end;
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def tenths: . * 10 | round | "\(. / 10 | floor).\(. % 10)";
def seconds: median / 1000 | tenths + " s";
def spread: if length == 1 then .[0] | round else "\(median | round) / \(max | round)" end;
def table($heads; rows): [$heads, ["---"] + ($heads[1:] | map("---:")), rows] | map("| \(map(tostring) | join(" | ")) |\n") | add;

def figure($part; $scenario; $name): where({$part, $scenario}) | map(.figures[$name] // error("\($part), \($scenario): no \($name)"));
def outage($part; $scenario): figure($part; $scenario; "client_outage_ms");
def pause($system; $event; $route): where({$system, $event, $route}) | map(.pause_ms);
def footprint($system; $figure): where({$system, $figure}) | map(.value) | median;
def systems: "matriarch", "patroni";

def failover:
  def row($text; $part; $scenario): [$text, (figure($part; $scenario; "new_primary_ms"), outage($part; $scenario) | spread)];
  table(["fault of the primary", "a primary accepts writes after", "write outage"];
    row("dead host"; "common"; "dead-host"),
    row("dead host, five members"; "five-dead"; "dead-host"),
    row("dead host, `suspicion: 0.5`"; "short"; "dead-host"),
    row("dead host, asynchronous replication"; "mode-off"; "dead-host"),
    row("dead host, `fsync` of the agents takes 300 ms"; "rare"; "dead-host-fsync-300ms"),
    row("dead host, `fsync` of the agents takes 2 s"; "rare"; "dead-host-fsync-2s"),
    row("two-way partition"; "rare"; "partition-two-way"),
    row("one-way partition"; "rare"; "partition-one-way"),
    row("agent and PostgreSQL killed"; "common"; "agent-and-postgres-killed"),
    row("agent frozen"; "rare"; "agent-frozen"),
    row("PostgreSQL crash"; "common"; "postgres-crash"),
    row("PostgreSQL crash, 1,500 idle sessions"; "sessions-crash"; "postgres-crash"),
    row("PostgreSQL crash, restarted by a script without agents"; "common-scripted"; "postgres-crash-by-hand"));

def standby:
  def row($mode; $part): ["`\($mode)`", (figure($part; "sync-standby-dead"; "commit_stall_ms") | spread)];
  table(["`synchronous_mode`", "longest commit"]; row("quorum"; "standby"), row("on"; "mode-on"));

def switchover:
  def row($text; $part): [$text, (outage($part; "switchover"), outage($part + "-scripted"; "switchover-by-hand") | spread)];
  table(["cluster", "Matriarch", "script"];
    row("three members"; "common"), row("five members"; "five"), row("seven members"; "seven"),
    row("32 writers"; "writers"), row("1,500 idle sessions"; "sessions"));

def routes:
  def row($text; $system; $event):
    [$text, (("libpq", "pgjdbc", "haproxy", "pgbouncer", "virtual-ip") as $route
      | where({$system, $event, $route})[0] | "\(.pause_ms) (\(.errors))")];
  table(["event", "libpq host list", "pgjdbc host list", "HAProxy", "PgBouncer", "virtual IP"];
    row("dead host"; "matriarch"; "dead-host"), row("dead host with Patroni"; "patroni"; "dead-host"),
    row("switchover"; "matriarch"; "switchover"), row("switchover with Patroni"; "patroni"; "switchover"),
    row("restart of the primary"; "matriarch"; "restart"), row("stop of its agent"; "matriarch"; "agent-stop"),
    row("rolling restart"; "matriarch"; "rolling-restart"),
    row("switchover refused for a long transaction"; "matriarch"; "long-transaction"));

def series:
  table(["switchovers", "transactions", "failed", "slowest"]; where({kind: "series"})[] | [.switchovers, .transactions, .failed, .slowest_ms]);

def disturbed($text; condition): [$text, (systems as $system | where({scenario: "busy", $system}) | map(select(condition)) | length)];

def busy:
  def row($text; $disturbance): [$text, (systems as $system | where({$system, $disturbance})[0].longest_commit_ms)];
  table(["disturbance", "Matriarch", "Patroni"];
    row("`pgbench -i -s 70`"; "bulk-load"), row("200 writers"; "writers"), row("64 clients that connect for each query"; "logins"),
    row("update of two million rows, then a checkpoint"; "bulk-update"), row("150 CPU-bound sessions"; "compute"),
    row("leader's agent killed, and restarted after 1 s"; "agent-restart"),
    row("primary's host unreachable for 1 s"; "host-away-1s"), row("primary's host unreachable for 1.5 s"; "host-away-1500ms"),
    row("network outage of 3 s"; "network-outage"), row("memory pressure"; "memory-pressure"), row("saturated disk"; "disk-saturated"),
    disturbed("**number of failovers**"; .failover),
    disturbed("**disturbances that ended a session**"; .session_kept and .haproxy_session_kept | not));

def cost($text; $figure; format): [$text, (footprint(systems; $figure) | format)];
def idleCost:
  cost("idle CPU time per member and minute"; "idle CPU per member, s a minute"; tenths + " s"),
  cost("the same with HAProxy's health checks"; "CPU per member with HAProxy, s a minute"; tenths + " s"),
  cost("idle memory per member"; "idle memory per member (PSS), MiB"; "\(round) MiB"),
  cost("bootstrap of three members"; "bootstrap, s"; tenths + " s");

def headlines:
  table(["", "Matriarch", "Patroni with etcd"];
    ["**the primary's host dies:** writes through HAProxy resume after", (pause(systems; "dead-host"; "haproxy") | seconds)],
    ["switchover: writes through PgBouncer pause for", (pause(systems; "switchover"; "pgbouncer") | seconds)],
    disturbed("failovers in 11 disturbances, such as overload or a 3 s network outage"; .failover),
    idleCost);

if any(.system != "patroni" and .part != "mode-off" and (.lost // .figures.lost // 0) > 0 or (.figures.doubly_acknowledged // 0) > 0)
then error("a run lost a row, or had two primaries") else . end
| {
  failover: failover, standby: standby, switchover: switchover, routes: routes, series: series, busy: busy, headlines: headlines,
  cost: table(["", "Matriarch", "Patroni with its etcd member"]; idleCost, cost("`list`"; "list, s"; "\(. * 1000 | round) ms"))
} as $tables
| $page | gsub("<!-- figures: (?<name>[a-z]+) -->\n(?:[|].*\n)*"; "<!-- figures: \(.name) -->\n\($tables[.name] // error("no table \(.name)"))")
