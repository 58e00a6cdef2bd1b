# shellcheck shell=bash
# Completion for leasehold. The program supplies the words, already quoted.
_leasehold() {
    local program=leasehold line answer=()
    [[ $1 == */* ]] && program=${1/#\~/$HOME}
    # The bash of macOS has no mapfile.
    while IFS= read -r line; do
        answer+=("$line")
    done < <(command "$program" --complete-line "${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null </dev/null)
    COMPREPLY=()
    case ${answer[0]-} in
    words) COMPREPLY=("${answer[@]:1}") ;;
    files) compopt -o default 2>/dev/null ;;
    programs)
        compopt -o default -o filenames 2>/dev/null
        while IFS= read -r line; do COMPREPLY+=("$line"); done < <(compgen -c -- "$2")
        ;;
    esac
    return 0
}
if type compopt >/dev/null 2>&1; then
    complete -F _leasehold leasehold
else
    complete -o default -F _leasehold leasehold
fi
