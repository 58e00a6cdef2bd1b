#compdef leasehold
# Completion for leasehold. The program supplies the words, each with a tab and its description.
_leasehold() {
    local program=leasehold line word about
    local -a answer described
    [[ $words[1] == */* ]] && program=${${(Q)words[1]}/#\~/$HOME}
    answer=("${(@f)$(command $program --complete-line "${words[1,CURRENT-1]} $QIPREFIX$PREFIX" 2>/dev/null </dev/null)}")
    case $answer[1] in
    words)
        for line in $answer[2,-1]; do
            word=${line%%$'\t'*} about=${line#*$'\t'}
            described+=("${${word//\\/\\\\}//:/\\:}${about:+:$about}")
        done
        _describe leasehold described
        ;;
    files)
        compset -P 1 '--*='
        _files
        ;;
    programs) _command_names -e ;;
    *) return 1 ;;
    esac
}

if [[ $funcstack[1] == _leasehold ]]; then
    _leasehold "$@"
else
    compdef _leasehold leasehold
fi
