#!/bin/bash
# release.sh VERSION|last prints the commit of a release in deploy/releases.txt. Exit status: 2 if the table or the Git history lacks it.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/../.."
# shellcheck source=deploy/lib/prerequisites.sh
source deploy/lib/prerequisites.sh

(($# == 1)) || die 'usage: release.sh VERSION|last' 2
commit=$(awk -v wanted="$1" '/^[0-9]/ && (wanted == "last" || wanted == $1 "") { commit = $2 } END { print commit }' deploy/releases.txt)
[[ -n $commit ]] || die "deploy/releases.txt has no release \"$1\". Choose from: $(grep -o '^[0-9][^ ]*' deploy/releases.txt | xargs)" 2
git cat-file -e "$commit^{commit}" 2>/dev/null || die "the Git history lacks commit $commit of release $1. Use a full clone." 2
echo "$commit"
