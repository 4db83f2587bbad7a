// Numbers and times in words.

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

export function bytes(number) {
  let unit = 0;
  let value = number;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)} ${UNITS[unit]}`;
}

export function milliseconds(number) {
  return number < 1000 ? `${number} ms` : `${(number / 1000).toFixed(number < 10000 ? 2 : 1)} s`;
}

export function time(text) {
  const at = new Date(text);
  const local = new Date(at - at.getTimezoneOffset() * 60000).toISOString();
  const zone = new Intl.DateTimeFormat([], { timeZoneName: 'short' }).formatToParts(at).find((it) => it.type === 'timeZoneName');
  return `${local.slice(0, 10)} ${local.slice(11, 19)} ${zone.value}`;
}

const ROLES = {
  leader: 'Leader',
  standby_leader: 'Standby leader',
  sync_standby: 'Synchronous standby',
  quorum_standby: 'Quorum standby',
  replica: 'Replica',
};

export function role(member) {
  return member.host || member.state === 'not heard' ? ROLES[member.role] ?? member.role : 'Witness';
}
