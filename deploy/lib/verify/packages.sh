# shellcheck shell=bash
# Sourced by deploy/verify: the suites that test packages. They share packages that are made from the verified build.
readonly package_directory=target/packages

# The upgrade tests need a second version, which differs only in its number.
renumber_distribution() {
  local copy=$package_directory/distribution resource=dev/matriarch/app/version/version.txt
  cp -r deploy/target/matriarch "$copy" &&
    mv "$copy"/lib/matriarch-deploy-{"$1","$2"}.jar &&
    install -D <(echo "$2") "$package_directory/$resource" &&
    "$JAVA25_HOME/bin/jar" --update --file "$copy/lib/matriarch-app-$1.jar" -C "$package_directory" "$resource"
}

build_packages() {
  local number
  # Compression takes a minute for each package.
  local -x DPKG_DEB_COMPRESSOR_TYPE=none
  [[ ! $package_directory/new/SHA256SUMS -nt target/built/tests ]] || return 0
  number=$(sed -n 's|.*<revision>\(.*\)</revision>.*|\1|p' pom.xml)
  rm -rf "$package_directory"
  deploy/package --distribution deploy/target/matriarch --output "$package_directory/old" &&
    renumber_distribution "$number" "$number.1" &&
    deploy/package --distribution "$package_directory/distribution" --output "$package_directory/new" --version "$number.1" \
      --formats deb,rpm --cache witness
}

run_package_suite() {
  local old=$package_directory/old new=$package_directory/new
  build_packages || return
  case $1 in
    deb) deploy/package-check 12 "$old"/*.deb "$new"/*.deb ;;
    production) deploy/package-check --production 12 "$old"/*.deb ;;
    adoption) deploy/package-check --adoption 12 "$old"/*.deb ;;
    lifetime) deploy/package-check --lifetime 13 "$old"/*.deb ;;
    busy) deploy/package-check --busy 12 "$old"/*.deb ;;
    rpm) deploy/package-check --rpm 12 "$old"/*.rpm "$new"/*.rpm ;;
    ansible) deploy/package-check --ansible 12 "$old"/*.deb "$new"/*.deb ;;
    container) deploy/container/check "$old"/*-linux-*.tar.gz ;;
    platforms) deploy/archive-check glibc "$old"/*-linux-*.tar.gz && deploy/archive-check arm64 ;;
  esac
}
