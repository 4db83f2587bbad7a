// pgx 4 with its own pool.
package main

import (
	"context"
	"os"

	"github.com/jackc/pgx/v4/pgxpool"
)

func main() {
	config := must(pgxpool.ParseConfig(os.Args[3]))
	limitAge(&config.MaxConnLifetime)
	pool := must(pgxpool.ConnectConfig(context.Background(), config))
	database{
		exec: func(ctx context.Context, sql string, values ...any) error {
			_, err := pool.Exec(ctx, sql, values...)
			return err
		},
		scan: func(ctx context.Context, sql string, values []any, columns ...any) error {
			return pool.QueryRow(ctx, sql, values...).Scan(columns...)
		},
	}.run()
}
