<?php
// PDO with its defaults, as "PROGRAM DSN": inserts a row into receipts in each of ten transactions, and prints how many it has committed.
$database = new PDO('pgsql:' . $argv[1]);
$committed = 0;
for ($number = 0; $number < 10; $number++) {
    $database->beginTransaction();
    $database->prepare('INSERT INTO receipts VALUES (?)')->execute([$number]);
    $committed += (int) $database->commit();
}
echo $committed, "\n";
