// The arguments, statements and reports that the Go applications share. See drivers.sh.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"
)

const (
	sessions = 4
	pace     = 200 // milliseconds
	retry    = 50 * time.Millisecond
)

// A database is a pool of one version of pgx.
type database struct {
	exec func(ctx context.Context, sql string, values ...any) error
	scan func(ctx context.Context, sql string, values []any, columns ...any) error
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func limitAge(lifetime *time.Duration) {
	if len(os.Args) > 4 {
		*lifetime = must(time.ParseDuration(os.Args[4] + "s"))
	}
}

func (db database) execute(session, number int64) (server string, err error) {
	ctx := context.Background()
	if os.Getenv("AS_HINTED") != "" {
		limited, cancel := context.WithTimeout(ctx, 30*time.Second)
		defer cancel()
		ctx = limited
	}
	values := []any{os.Args[2], session, number}
	if os.Args[1] == "read" {
		const query = "SELECT host(inet_server_addr()), $1::text, $2 + 0, $3 + 0"
		err = db.scan(ctx, query, values, &server, nil, nil, nil)
		return server, err
	}
	table := []string{"credits", "debits"}[session%2]
	return "", db.exec(ctx, "INSERT INTO "+table+" VALUES ($1, $2, $3)", values...)
}

func (db database) work(session int64) {
	for number := int64(0); ; number++ {
		began := time.Now().UnixMilli()
		server, err := db.execute(session, number)
		now := time.Now().UnixMilli()
		if err != nil {
			fmt.Println("error", session, number, began, now, strings.Join(strings.Fields(err.Error()), " "))
			time.Sleep(retry)
		} else {
			fmt.Println("ok", session, number, began, now, server)
			time.Sleep(time.Duration(pace-(now-session*pace/sessions)%pace) * time.Millisecond)
		}
	}
}

func (db database) run() {
	for session := int64(1); session < sessions; session++ {
		go db.work(session)
	}
	db.work(0)
}
