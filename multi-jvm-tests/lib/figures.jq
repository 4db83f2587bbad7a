# Input: the JSON lines of bench-page, as one array. Output: $page with a new table below each <!-- figures: NAME -->.
# A cell without results is null, and keeps the text that the page has.

def where($wanted): map(select(. as $line | $wanted | to_entries | all($line[.key] == .value))) | select(length > 0);
def cell(value): [value][0];
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def tenths: . * 10 | round | (if . < 0 then "-" else "" end) + (fabs | "\(. / 10 | floor).\(. % 10)");
def seconds: tenths + " s";
def spread: if length == 1 then .[0] | round else "\(median | round) / \(max | round)" end;
def table($heads; rows): {$heads, rows: [rows]};

def render($old):
  (.heads | length) as $columns
  | ($old | split("\n") | map(.[2:-2] | split(" | ") | select(length == $columns))) as $before
  | def filled: .[0] as $text | [., ($before[] | select(.[0] == $text))] | transpose | map(.[0] // .[1]) | select(all);
    if any(.rows[]; .[1] or (.[2] | numbers)) then
      ([.heads, ["---"] + (.heads[1:] | map("---:")), (.rows[] | filled)] | map("| \(map(tostring) | join(" | ")) |\n") | add) + .picture
    else $old end;

def figure($part; $scenario; $name): where({$part, $scenario}) | map(.figures[$name] // error("\($part), \($scenario): no \($name)"));
def times($part; $scenario; $name): cell(figure($part; $scenario; $name) | spread);
def outage($part; $scenario): times($part; $scenario; "client_outage_ms");
def systems: "matriarch", "patroni";
def compared($text; $figure; format): [$text, (systems as $system | cell(where({$system, $figure}) | map(.value) | median | format))];

def throughput:
  table(["[750 MB of hot data on a cloud volume](../development/benchmark-method.md#throughput), medians", "Matriarch", "Patroni"];
    compared("dead host: writes resume after"; "dead host: first commit, s"; seconds),
    compared("dead host: 90% of throughput after"; "dead host: 90% of throughput, s"; seconds),
    compared("switchover: preparation, while the old primary serves"; "switchover: old primary serves, s"; seconds),
    compared("switchover: writes resume after"; "switchover: first commit, s"; seconds),
    compared("switchover: 90% of throughput after"; "switchover: 90% of throughput, s"; seconds),
    ["cost of warming to the primary's throughput",
      cell(where({figure: "cost of warming, %"}) | map(.value) | "\(median | tenths)% (\(min | tenths) to \(max | tenths))"), "no warming"])
  + {picture: "\n![Read throughput across a failover](../images/throughput.svg)\n"};

def failover:
  def row($text; $part; $scenario): [$text, times($part; $scenario; "new_primary_ms"), outage($part; $scenario)];
  table(["fault of the primary", "a primary accepts writes after", "write outage"];
    row("dead host"; "common"; "dead-host"),
    row("dead host, five members"; "five-dead"; "dead-host"),
    row("dead host, `suspicion: 0.5`"; "short"; "dead-host"),
    row("dead host, asynchronous replication"; "mode-off"; "dead-host"),
    row("dead host, `fsync` of the agents takes 300 ms"; "rare"; "dead-host-fsync-300ms"),
    row("dead host, `fsync` of the agents takes 2 s"; "rare"; "dead-host-fsync-2s"),
    row("two-way partition"; "rare"; "partition-two-way"),
    row("one-way partition"; "rare"; "partition-one-way"),
    row("agent and PostgreSQL killed"; "crash"; "agent-and-postgres-killed"),
    row("agent frozen"; "rare"; "agent-frozen"),
    row("PostgreSQL crash"; "crash"; "postgres-crash"),
    row("PostgreSQL crash, 1,500 idle sessions"; "sessions-crash"; "postgres-crash"),
    row("PostgreSQL crash, restarted by a script without agents"; "common-scripted"; "postgres-crash-by-hand"));

def standby:
  def row($mode; $part): ["`\($mode)`", times($part; "sync-standby-dead"; "commit_stall_ms")];
  table(["`synchronous_mode`", "longest commit"]; row("quorum"; "standby"), row("on"; "mode-on"));

def switchover:
  def row($text; $part): [$text, outage($part; "switchover"), outage($part + "-scripted"; "switchover-by-hand")];
  table(["cluster", "Matriarch", "script"];
    row("three members"; "common"), row("five members"; "five"), row("seven members"; "seven"),
    row("32 writers"; "writers"), row("1,500 idle sessions"; "sessions"));

def pauses: "\(map(.pause_ms) | median | round) (\(map(.errors) | median | round))";
def slowest: group_by(.run) | map(map(.pause_ms) | max) | median;

def total(count): group_by(.run) | map(map(count) | add) | median | round;

def applications:
  def row($text; $event):
    [$text, (systems as $system | [where({kind: "driver", $system, $event})] as $found
      | cell($found[] | slowest | round), cell($found[] | total(.errors)), cell($found[] | total(.refused)))];
  table(["event", "longest pause, ms", "errors", "refused connections", "Patroni: longest pause, ms", "errors", "refused connections"];
    row("a standby's host dies"; "dead-standby"), row("the leader's agent restarts"; "agent-restart"), row("switchover"; "switchover"),
    row("the leader's host dies"; "dead-leader"), row("the same after a member change"; "dead-leader-after-member-change"));

def overhead:
  def rate($target; $workload; format): cell(where({kind: "rate", $target, $workload}) | map(.per_second) | median | format);
  def latency: "\(1000000 / . | round) µs";
  def throughput: "\(round)/s";
  def row($text; $target):
    [$text, rate($target; "one-reader"; latency), rate($target; "one-writer"; latency),
      rate($target; "readers"; throughput), rate($target; "writers"; throughput)];
  table(["server and route", "one reader", "one writer", "16 readers", "16 writers"];
    row("a plain server"; "plain"), row("the primary in mode `quorum`"; "quorum"),
    row("the same through HAProxy, port 5000"; "direct"));

def routes:
  def row($text; $system; $event):
    [$text, (("libpq", "pgjdbc", "haproxy", "pgbouncer", "virtual-ip") as $route
      | cell(where({$system, $event, $route}) | pauses))];
  table(["event", "libpq host list", "pgjdbc host list", "HAProxy", "PgBouncer", "virtual IP"];
    row("dead host"; "matriarch"; "dead-host"), row("dead host with Patroni"; "patroni"; "dead-host"),
    row("switchover"; "matriarch"; "switchover"), row("switchover with Patroni"; "patroni"; "switchover"),
    row("restart of the primary"; "matriarch"; "restart"), row("stop of its agent"; "matriarch"; "agent-stop"),
    row("rolling restart"; "matriarch"; "rolling-restart"),
    row("switchover refused for a long transaction"; "matriarch"; "long-transaction"));

def disturbed($text; condition): [$text, (systems as $system | cell(where({scenario: "busy", $system}) | map(select(condition)) | length))];

def busy:
  def row($text; $disturbance): [$text, (systems as $system | cell(where({$system, $disturbance})[0].longest_commit_ms))];
  table(["disturbance", "Matriarch", "Patroni"];
    row("`pgbench -i -s 70`"; "bulk-load"), row("200 writers"; "writers"), row("64 clients that connect for each query"; "logins"),
    row("update of two million rows, then a checkpoint"; "bulk-update"), row("150 CPU-bound sessions"; "compute"),
    row("leader's agent killed, and restarted after 1 s"; "agent-restart"),
    row("primary's host unreachable for 1 s"; "host-away-1s"), row("primary's host unreachable for 1.5 s"; "host-away-1500ms"),
    row("network outage of 3 s"; "network-outage"), row("memory pressure"; "memory-pressure"), row("saturated disk"; "disk-saturated"),
    disturbed("**number of failovers**"; .failover),
    disturbed("**disturbances that ended a session**"; .session_kept and .haproxy_session_kept | not));

def backup:
  def value($figure; format): cell(where({kind: "backup", $figure})[0].value | format);
  def row($text; $own; $bare; format): [$text, value($own; format), value($bare; format)];
  table(["10 GB of data", "Matriarch", "bare programs"];
    row("`restore --to` until the copy can be read, beside pgBackRest and a plain recovery"; "restore, s"; "restore, pgBackRest, s"; seconds),
    row("a new member streams: from the repository, beside `pg_basebackup`"; "new member, s"; "new member, pg_basebackup, s"; seconds),
    row("read on the primary's host meanwhile"; "new member: read on the primary, MB"; "new member, pg_basebackup: read on the primary, MB"; "\(round) MB"),
    ["from a promotion until the archive has the last commit before the failover",
      value("failover: last commit archived after the promotion, s"; seconds), "not measured"]);

def mebibytes: "\(round) MiB";

def sites:
  def row($text; $figure; format): [$text, (("small", "large") as $size | compared($text; "\($size): \($figure)"; format)[1:][] | . // "")];
  def command($name): row("`\($name)`"; "\($name), ms"; round);
  def request($path): row("`GET \($path)`"; "GET \($path), ms"; tenths);
  if cell(where({kind: "footprint"})) then
    table(["", "small", "small, Patroni", "large", "large, Patroni"];
      row("first switchover: write outage"; "first switchover: write outage, ms"; round),
      row("later switchover: write outage"; "switchover: write outage, ms"; round),
      row("PostgreSQL crash: write outage"; "crash: write outage, ms"; round),
      command("switchover", "list", "topology", "history", "show-config", "dsn", "edit-config", "--help", "doctor"),
      request("/cluster", "/patroni", "/metrics"),
      row("loading the web UI"; "page, ms"; round),
      row("bootstrap of three members"; "bootstrap, ms"; . / 1000 | seconds),
      row("idle CPU time per member and minute"; "idle CPU per member, s a minute"; seconds),
      row("the same with HAProxy's health checks"; "CPU per member with HAProxy, s a minute"; seconds),
      row("idle memory per member, if three share one machine"; "idle memory per member (PSS), MiB"; mebibytes))
  else table([]; empty) end;

def headlines:
  def application($text; $event): [$text, (systems as $system | cell(where({kind: "driver", $system, $event}) | slowest / 1000 | seconds))];
  def write($target): where({kind: "rate", $target, workload: "one-writer"}) | map(.per_second) | "\(1000 / median | tenths) ms";
  table(["", "Matriarch", "Patroni with etcd"];
    application("the primary's host dies: the slowest of nine drivers writes again after"; "dead-leader"),
    application("switchover: the longest pause of these drivers"; "switchover"),
    ["a write transaction through HAProxy, with a synchronous commit", cell("\(write("direct")) (plain server: \(write("plain")))"), "not measured"],
    compared("idle CPU time per member and minute, with HAProxy's health checks"; "small: CPU per member with HAProxy, s a minute"; seconds),
    compared("idle memory per member, if three share one machine"; "small: idle memory per member (PSS), MiB"; mebibytes));

if any(.system != "patroni" and .part != "mode-off" and (.lost // .figures.lost // 0) > 0 or (.figures.doubly_acknowledged // 0) > 0)
then error("a run lost a row, or had two primaries") else . end
| {
  throughput: throughput, backup: backup,
  failover: failover, standby: standby, switchover: switchover, applications: applications, overhead: overhead,
  routes: routes, busy: busy, sites: sites, headlines: headlines
} as $tables
| $page
| gsub("<!-- figures: (?<name>[a-z]+) -->\n(?<old>(?:[|].*\n)*(?:\n!.*svg[)]\n)?)";
    . as {$name, $old} | "<!-- figures: \($name) -->\n\($tables[$name] // error("no table \($name)") | render($old // ""))")
