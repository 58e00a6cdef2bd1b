# Completion for leasehold. The program supplies the words, each with a tab and its description.
function __leasehold_complete
    set -l program (commandline -opc)[1]
    command -q -- "$program"; or set program leasehold
    command -q -- $program; or return
    set -l line (commandline -cp | string collect)
    set -l token (commandline -ct)
    set -l answer (command $program --complete-line "$line" 2>/dev/null </dev/null)
    switch "$answer[1]"
        case words
            string join -- \n $answer[2..]
        case files
            # A command without completions gets files.
            complete -C "__leasehold_files $token"
        case programs
            complete -C "$token"
    end
end
complete -c leasehold -f -a '(__leasehold_complete)'
