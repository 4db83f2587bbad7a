# Turns Surefire's XML reports into tab-separated lines: "class SECONDS NAME" for each report, and
# "passed|failed|skipped TEST MESSAGE" for each test.

function attribute(name) {
  return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : ""
}

function plain(text) {
  text = substr(text, 1, 600)
  gsub(/(&#10;|\t)+/, " ", text)
  gsub(/&quot;/, "\"", text)
  gsub(/&apos;/, "'", text)
  gsub(/&lt;/, "<", text)
  gsub(/&gt;/, ">", text)
  gsub(/&amp;/, "\\&", text)
  return text
}

function finish() {
  if (test != "") print outcome "\t" plain(test) "\t" plain(message)
  test = ""
}

/^<testsuite / { print "class\t" attribute("time") "\t" attribute("name") }
/^  <testcase / { finish(); test = attribute("classname") "." attribute("name"); outcome = "passed"; message = "" }
/^    <(error|failure|flakyError|flakyFailure|skipped)[ \/>]/ {
  outcome = /^    <skipped/ ? "skipped" : "failed"
  message = attribute("message")
  if (message == "" && match($0, /CDATA\[/)) message = substr($0, RSTART + RLENGTH)
}
END { finish() }
