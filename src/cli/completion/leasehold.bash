# shellcheck shell=bash
# Completion for leasehold. The program supplies the words, already quoted.
_leasehold() {
    local program=leasehold answer
    [[ $1 == */* ]] && program=${1/#\~/$HOME}
    mapfile -t answer < <(command "$program" --complete-line "${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null </dev/null)
    COMPREPLY=()
    case ${answer[0]-} in
    words) COMPREPLY=("${answer[@]:1}") ;;
    files) compopt -o default 2>/dev/null ;;
    programs)
        compopt -o default -o filenames 2>/dev/null
        mapfile -t COMPREPLY < <(compgen -c -- "$2")
        ;;
    esac
    return 0
}
complete -F _leasehold leasehold
