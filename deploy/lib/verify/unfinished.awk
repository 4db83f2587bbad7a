# Reads Maven's output, and prints a line like those of results.awk for each test class that started and did not end. Such a class has no report.

/INFO.* Running [a-z]+\./ { running[$NF] }
/Tests run: .* -- in / { delete running[$NF] }
END { for (class in running) print "failed\t" class "\tthe class did not end: it hung, or its JVM exited" }
