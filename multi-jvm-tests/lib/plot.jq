# Input: the JSON lines of the part "throughput", as one array. Output: an SVG of each system's median run with a dead host.

def median_run($system):
  map(select(.system == $system and .figure == "dead host: 90% of throughput, s")) | sort_by(.value) | .[length / 2 | floor];

[median_run("patroni") + {name: "Patroni", color: "#b45309"}, median_run("matriarch") + {name: "Matriarch", color: "#1d4ed8"}] as $runs
| ($runs | map(.curve[-1][0]) | max / 10 | ceil * 10) as $last
| ($runs | map(.curve[][1]) + [110] | max) as $top
| def x: 55 + (. + 5) / ($last + 5) * 645 | round;
  def y: 250 - . / $top * 210 | round;
  "<svg xmlns='http://www.w3.org/2000/svg' width='720' height='300' font-family='sans-serif' font-size='13'>",
  "<title>Read throughput across a failover</title>",
  "<rect width='720' height='300' fill='white'/>",
  "<text x='55' y='22'>read throughput</text>",
  ((0, 50, 100) | "<path d='M55 \(y)H700' stroke='#ddd'/><text x='48' y='\(y + 4)' text-anchor='end'>\(.)%</text>"),
  (range(0; $last + 1; 10) | "<path d='M\(x) 40V255' stroke='#ddd'/><text x='\(x)' y='270' text-anchor='middle'>\(.)</text>"),
  "<text x='378' y='290' text-anchor='middle'>seconds since the primary's host died; each run ends after its recovery</text>",
  (range(2) as $index | $runs[$index]
    | "<polyline fill='none' stroke='\(.color)' stroke-width='2' points='\(.curve | map("\(.[0] | x),\(.[1] | y)") | join(" "))'/>",
      "<text x='\(700 - 210 * $index)' y='22' text-anchor='end' fill='\(.color)'>\(.name): 90% after \(.value * 10 | round / 10) s</text>"),
  "</svg>"
