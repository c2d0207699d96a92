#!/bin/sh
# Installs Kobe from the files of a release. Nothing runs before the last line, so a download that was cut does nothing.
set -eu

USAGE='Usage: sh install.sh [--prefix FOLDER] SOURCE      install from a folder or a base URL with the files of a release
       sh install.sh [--prefix FOLDER] --uninstall remove all versions

Each version goes into FOLDER/lib/kobe, and the commands into FOLDER/bin. The default FOLDER is ~/.local.'
COMMANDS='kubectl-kobe kubectl_complete-kobe kobe'

fail() {
  printf 'install.sh: %s\n' "$1" >&2
  exit "${2:-1}"
}

has() { command -v "$1" >/dev/null 2>&1; }

detect_platform() {
  case "$(uname -s) $(uname -m)" in
    'Linux x86_64') platform=linux-amd64 ;;
    'Linux aarch64' | 'Linux arm64') platform=linux-arm64 ;;
    'Darwin x86_64') platform=darwin-amd64 ;;
    'Darwin arm64') platform=darwin-arm64 ;;
    *) fail "This script supports Linux and macOS on amd64 and arm64, not $(uname -s) on $(uname -m), so use the npm tarball, or the zip file on Windows." ;;
  esac
  case "$(ldd --version 2>&1 || true)" in
    musl*) fail 'The archives need glibc and this system has musl, so install Node.js 26 and the npm tarball instead.' ;;
  esac
}

fetch() {
  case "$source" in
    http://* | https://*)
      if has curl; then
        curl --fail --silent --show-error --location --connect-timeout 30 --speed-time 60 --speed-limit 1 --output "$work/$1" "$source/$1"
      elif has wget; then
        wget -q -T 60 -t 2 -O "$work/$1" "$source/$1"
      else
        fail 'A download needs curl or wget. Install one, or name a folder with the files.'
      fi
      ;;
    *) cp -- "$source/$1" "$work/$1" ;;
  esac || fail "$1 could not be fetched, so nothing was installed. Check that the source holds the files of a release, and that the disk has room."
}

sha256() { if has sha256sum; then sha256sum; else shasum -a 256; fi; }

is_our_link() {
  case "$(readlink -- "$prefix/bin/$1" || true)" in
    "$versions"/*) return 0 ;;
    *) return 1 ;;
  esac
}

# Kobe fetches the node image from here at the first use of --containers. A URL with a password is not written down.
record_release() {
  cp "$work/SHA256SUMS" "$folder/SHA256SUMS"
  case "$source" in
    http://*@* | https://*@*) ;;
    http://* | https://*) printf '%s\n' "$source" ;;
    *) (CDPATH='' cd -- "$source" && pwd -P) ;;
  esac >"$folder/release-source"
}

install_release() {
  detect_platform
  for name in $COMMANDS; do
    if [ -e "$prefix/bin/$name" ] && ! is_our_link "$name"; then
      fail "$prefix/bin/$name belongs to another installation. Remove that, or choose another folder with --prefix."
    fi
  done
  { mkdir -p "$versions" "$prefix/bin" && [ -w "$prefix/bin" ] && work=$(mktemp -d "$versions/.download-XXXXXX"); } ||
    fail "$prefix is not writable. Choose another folder with --prefix."
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM

  fetch SHA256SUMS
  line=$(tr -d '\r' <"$work/SHA256SUMS" | grep -E "^[0-9a-f]{64} [ *]kobe-[0-9][0-9A-Za-z.+-]*-$platform\\.tar\\.gz\$") ||
    fail "SHA256SUMS lists no archive for $platform. Check that the source holds the files of a release."
  [ "$(printf '%s\n' "$line" | wc -l)" -eq 1 ] || fail "SHA256SUMS lists several archives for $platform. Name a source with one release."
  digest=${line%% *}
  archive=${line##*[ *]}
  fetch "$archive"
  [ "$(sha256 <"$work/$archive" | cut -c1-64)" = "$digest" ] ||
    fail "$archive does not match its checksum, so nothing was installed. Download it again."

  mkdir "$work/kobe"
  tar -xzf "$work/$archive" -C "$work/kobe" --strip-components=1 ||
    fail "$archive could not be unpacked, so nothing was installed. Check that the disk has room."
  version=$("$work/kobe/kobe" --version) ||
    fail 'Kobe does not start here, so nothing was installed. It needs macOS 13.5, or Linux with glibc 2.28, libstdc++ and libatomic.'

  # Two builds may have one version, and the files of a running one must not change.
  folder=$versions/$version-$(printf %.8s "$digest")
  [ -e "$folder" ] || mv "$work/kobe" "$folder"
  "$folder/kobe" --version >/dev/null || fail "$folder is damaged. Delete it, and run this command again."
  record_release
  for name in $COMMANDS; do
    ln -s "$folder/$name" "$work/link"
    mv -f "$work/link" "$prefix/bin/$name"
  done
  printf 'Installed Kobe %s as %s/bin/kobe.\nIts manual and examples are in %s.\n' "$version" "$prefix" "$folder"
  is_running && echo 'A Kobe that is running keeps its version until you restart it.'
  [ "$(command -v kobe || true)" -ef "$prefix/bin/kobe" ] || printf 'Put %s/bin first on your PATH to use it.\n' "$prefix"
}

# Small containers have no ps.
is_running() {
  case "$(if [ -d /proc/self ]; then readlink /proc/[0-9]*/exe || true; else ps -Aww -o args=; fi)" in
    *"$versions"/*/node/bin/node*) return 0 ;;
    *) return 1 ;;
  esac
}

uninstall() {
  [ -d "$versions" ] || fail "Kobe is not installed in $prefix. Name its folder with --prefix."
  ! is_running || fail 'Kobe is still running, so nothing was removed. Stop it with `kobe down`, and let its jobs end.'
  state=$(find "$versions" -name host.kubeconfig -o -name .kobe | head -n 1)
  [ -z "$state" ] || fail "$state holds clusters of yours, so nothing was removed. Move or delete it first."
  for name in $COMMANDS; do
    if is_our_link "$name"; then rm "$prefix/bin/$name"; fi
  done
  for folder in "$versions"/[0-9]*-???????? "$versions"/.download-*; do rm -rf "$folder"; done
  rmdir "$versions" || true
  printf 'Removed Kobe from %s. Your state folders and logins stay.\n' "$prefix"
}

main() {
  prefix=${HOME:+$HOME/.local}
  source=
  while [ $# -gt 0 ]; do
    case "$source $1" in
      *' -h' | *' --help') echo "$USAGE" && return ;;
      *' --prefix') [ $# -gt 1 ] && prefix=$2 && shift || fail "$USAGE" 2 ;;
      *' --prefix='*) prefix=${1#*=} ;;
      ' --uninstall' | ' '[!-]*) source=${1%/} ;;
      *) fail "$USAGE" 2 ;;
    esac
    shift
  done
  [ -n "$source" ] && [ -n "$prefix" ] || fail "$USAGE" 2
  [ "$source" = --uninstall ] || mkdir -p -- "$prefix" || fail "$prefix cannot be created. Choose another folder with --prefix."
  # Processes are found by the real path of their program.
  [ ! -d "$prefix" ] || prefix=$(CDPATH='' cd -- "$prefix" && pwd -P)
  versions=$prefix/lib/kobe
  if [ "$source" = --uninstall ]; then uninstall; else install_release; fi
}

main "$@"
