// node-postgres with its own pool. See drivers.sh.
const { setTimeout: sleep } = require('node:timers/promises');
const { Pool } = require('pg');

const SESSIONS = 4;
const PACE = 200;
const RETRY = 50;

const [mode, name, connectionString, age] = process.argv.slice(2);
const hinted = process.env.AS_HINTED ? { connectionTimeoutMillis: 5000, keepAlive: true, keepAliveInitialDelayMillis: 2000 } : {};
const pool = new Pool({ connectionString, ...hinted, ...(age ? { maxLifetimeSeconds: Number(age) } : {}) });
// Without a listener, the loss of an idle connection ends the process.
pool.on('error', (error) => console.error(`an idle connection was lost: ${error.message}`));

/** @param {number} session */
async function work(session) {
  const statement =
    mode === 'read'
      ? 'SELECT host(inet_server_addr()) AS server, $1::text, $2 + 0, $3 + 0'
      : `INSERT INTO ${session % 2 ? 'debits' : 'credits'} VALUES ($1, $2, $3)`;
  for (let number = 0; ; number++) {
    const began = Date.now();
    try {
      const { rows } = await pool.query(statement, [name, session, number]);
      console.log(`ok ${session} ${number} ${began} ${Date.now()} ${rows[0]?.server ?? ''}`);
      await sleep(PACE - ((Date.now() - (session * PACE) / SESSIONS) % PACE));
    } catch (error) {
      console.log(`error ${session} ${number} ${began} ${Date.now()} ${String(error).replace(/\s+/g, ' ')}`);
      await sleep(RETRY);
    }
  }
}

for (let session = 0; session < SESSIONS; session++) work(session);
